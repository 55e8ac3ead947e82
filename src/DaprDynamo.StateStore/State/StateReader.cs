using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Values;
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
    // The largest message that a sidecar accepts from a component. The sidecar's --max-body-size does not change it.
    private const int MaxResponseSizeBytes = 4 * 1024 * 1024;

    /// <summary>Reads one key.</summary>
    /// <exception cref="RpcException">The key is invalid, or cannot be read.</exception>
    internal static async Task<GetResponse> GetAsync(DaprDynamoClient client, GetRequest request, CancellationToken cancellationToken)
    {
        StateKey.ThrowIfInvalid(request.Key);
        try
        {
            return ToResponse(await client.GetAsync<RawJson>(request.Key, ConsistencyOf(request), quorum: null, cancellationToken));
        }
        catch (DaprDynamoException failure)
        {
            throw StateErrors.From(failure);
        }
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

        var sizeBytes = 0;
        var batch = new KeyBatch { RetriesRejectedOperations = true };
        var reads = request.Items
            .Select(read => batch.Get(read.Key, ConsistencyOf(read), (Versioned<RawJson> stored) => ToCountedItem(read.Key, stored)))
            .ToList();
        try
        {
            await client.BatchAsync(batch, cancellationToken);
            return new() { Items = { reads.Select(static read => read.Result) } };
        }
        catch (DaprDynamoException failure)
        {
            throw StateErrors.From(failure);
        }

        // Check the size as each value arrives, so that a bulk get of many large values never has them all in memory.
        BulkGetItem ToCountedItem(string key, Versioned<RawJson> stored)
        {
            var item = ToItem(key, ToResponse(stored));
            sizeBytes += new BulkGetResponse { Items = { item } }.CalculateSize();
            return sizeBytes <= MaxResponseSizeBytes
                ? item
                : throw StateErrors.ResponseTooLarge(
                    "The keys and values of this bulk get exceed 4 MiB, Dapr's limit for a component's response. Read fewer keys.");
        }
    }

    private static ReadConsistency ConsistencyOf(GetRequest request) =>
        request.Consistency == Consistency.Eventual ? ReadConsistency.Eventual : ReadConsistency.Strong;

    /// <summary>
    /// Converts the result of a read. A key has siblings only after unconditional writes through the HTTP API. Every node returns them in
    /// the same order, so every application sees the same one. The ETag covers them all, so the next write replaces them all.
    /// </summary>
    private static GetResponse ToResponse(Versioned<RawJson> stored)
    {
        if (!stored.Exists)
        {
            return new();
        }

        var response = new GetResponse
        {
            Value = UnsafeByteOperations.UnsafeWrap(StateValue.Decode(stored.Siblings[^1])),
            Etag = StateETag.FromHttp(stored.ETag),
        };
        StateExpiry.AddTo(response.Metadata, stored.ExpiresAt);
        return response;
    }

    private static BulkGetItem ToItem(string key, GetResponse read) =>
        new() { Key = key, Value = read.Value, Etag = read.Etag, Metadata = { read.Metadata } };
}
