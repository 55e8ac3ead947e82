using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.StateStore.Protocol;
using Google.Protobuf;
using Grpc.Core;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// Executes gets. They are linearizable unless the application asks for eventual consistency. Actors and workflows never ask, and depend on
/// this default: after a transaction with an unknown outcome, quorum reads could load only some of its keys.
/// </summary>
internal static class StateReader
{
    /// <summary>Reads one key.</summary>
    /// <exception cref="RpcException">The key is invalid, or cannot be read.</exception>
    internal static async Task<GetResponse> GetAsync(DaprDynamoClient client, GetRequest request, CancellationToken cancellationToken)
    {
        StateKey.ThrowIfInvalid(request.Key);
        var reading = client.GetAsync<RawJson>(request.Key, ConsistencyOf(request), quorum: null, cancellationToken);
        return ToResponse(request.Key, StateEntry.Of(await StateErrors.TranslateAsync(reading)));
    }

    /// <summary>
    /// Reads several keys, and fails as a whole if any key cannot be read. Dapr's protocol also allows an error for each key, but Dapr's
    /// .NET SDK discards such errors, so the key would seem to have no value.
    /// </summary>
    /// <returns>One item for each requested key, in the same order.</returns>
    /// <exception cref="RpcException">A key is invalid or cannot be read, or the values are too large for one response.</exception>
    internal static async Task<BulkGetResponse> GetAsync(
        DaprDynamoClient client, BulkGetRequest request, CancellationToken cancellationToken)
    {
        foreach (var item in request.Items)
        {
            StateKey.ThrowIfInvalid(item.Key);
        }

        var meter = new BulkGetMeter(
            request, "The keys and values of this bulk get exceed 4 MiB, Dapr's limit for a component's response. Read fewer keys.");
        var batch = new KeyBatch { RetriesRejectedOperations = true };
        var reads = request.Items
            .Select(read => batch.Get(
                read.Key, ConsistencyOf(read), (Versioned<RawJson> stored) => meter.ToCountedItem(read.Key, StateEntry.Of(stored))))
            .ToList();
        return await StateErrors.TranslateAsync(ReadAsync());

        async Task<BulkGetResponse> ReadAsync()
        {
            await client.BatchAsync(batch, cancellationToken);
            return new() { Items = { reads.Select(static read => read.Result) } };
        }
    }

    /// <exception cref="RpcException">The value cannot be unpacked.</exception>
    internal static GetResponse ToResponse(string key, StateEntry entry)
    {
        ThrowIfUnreadable(key, entry);
        var response = new GetResponse { Value = UnsafeByteOperations.UnsafeWrap(entry.Value), Etag = StateETag.FromHttp(entry.ETag) };
        StateExpiry.AddTo(response.Metadata, entry.ExpiresAt);
        return response;
    }

    /// <exception cref="RpcException">The value cannot be unpacked.</exception>
    internal static BulkGetItem ToItem(string key, StateEntry entry)
    {
        ThrowIfUnreadable(key, entry);
        var value = UnsafeByteOperations.UnsafeWrap(entry.Value);
        var item = new BulkGetItem { Key = key, Value = value, Etag = StateETag.FromHttp(entry.ETag) };
        StateExpiry.AddTo(item.Metadata, entry.ExpiresAt);
        return item;
    }

    /// <summary>Returns the bytes that an item adds to its response.</summary>
    internal static int SizeOf(BulkGetItem item) =>
        CodedOutputStream.ComputeTagSize(BulkGetResponse.ItemsFieldNumber) + CodedOutputStream.ComputeMessageSize(item);

    /// <summary>Keeps Dapr from taking an unreadable workflow for an absent one, which it would overwrite.</summary>
    internal static void ThrowIfUnreadable(string key, StateEntry entry)
    {
        if (entry.Problem is { } problem)
        {
            throw StateErrors.Unavailable($"Cannot read '{key}'. {problem}");
        }
    }

    private static ReadConsistency ConsistencyOf(GetRequest request) =>
        request.Consistency == Consistency.Eventual ? ReadConsistency.Eventual : ReadConsistency.Strong;
}
