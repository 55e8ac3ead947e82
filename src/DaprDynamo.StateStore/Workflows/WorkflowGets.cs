using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using Grpc.Core;

namespace DaprDynamo.StateStore.Workflows;

/// <summary>Executes gets that include a <see cref="PackableKey"/>: linearizably, and in the layout that each instance has.</summary>
internal static class WorkflowGets
{
    /// <exception cref="RpcException">The key is invalid, or cannot be read.</exception>
    internal static async Task<GetResponse> GetMetadataAsync(
        DaprDynamoClient client, RecentMetadata recent, string key, CancellationToken cancellationToken)
    {
        StateKey.ThrowIfInvalid(key);
        var reading = client.GetAsync<RawJson>(key, ReadConsistency.Strong, quorum: null, cancellationToken);
        var stored = await StateErrors.TranslateAsync(reading);
        var metadata = StoredMetadata.Of(stored);
        var response = StateReader.ToResponse(key, metadata.Entry);
        recent.Remember(client, key, stored);
        return metadata.Head is null ? await WorkflowCleanup.ResumeAsync(client, key, response) : response;
    }

    /// <exception cref="RpcException">The key is invalid, or cannot be read.</exception>
    internal static async Task<GetResponse> GetEntryAsync(DaprDynamoClient client, string key, CancellationToken cancellationToken) =>
        (await ReadAsync(client, [key], StateReader.ToResponse, cancellationToken))[0];

    /// <exception cref="RpcException">A key is invalid or cannot be read, or the values are too large for one response.</exception>
    internal static async Task<BulkGetResponse> GetAsync(DaprDynamoClient client, BulkGetRequest request, CancellationToken stop)
    {
        var meter = new BulkGetMeter(request, LoadLimit.Advice);
        return new() { Items = { await ReadAsync(client, [.. request.Items.Select(static item => item.Key)], meter.ToCountedItem, stop) } };
    }

    private static Task<IReadOnlyList<T>> ReadAsync<T>(
        DaprDynamoClient client, List<string> keys, Func<string, StateEntry, T> convert, CancellationToken cancellationToken)
    {
        keys.ForEach(StateKey.ThrowIfInvalid);
        var source = new UnpackingSource(new ClientStateSource(client));
        return StateErrors.TranslateAsync(source.ReadAsync(keys, convert, isUnpacked: static _ => false, cancellationToken));
    }
}
