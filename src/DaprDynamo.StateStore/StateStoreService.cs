using System.Runtime.Versioning;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.StateStore.Components;
using DaprDynamo.StateStore.Configuration;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using DaprDynamo.StateStore.Workflows;
using Google.Protobuf;
using Grpc.Core;

namespace DaprDynamo.StateStore;

/// <summary>The gRPC service that Dapr sidecars call for the component type <c>state.daprdynamo</c>.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class StateStoreService(ComponentRegistry components, WriteSettlement settlement, LargeCallGate gate, RecentMetadata recent)
    : Protocol.StateStore.StateStoreBase
{
    public override async Task<Empty> Init(InitRequest request, ServerCallContext context)
    {
        ComponentEntries entries;
        try
        {
            entries = ClusterSettings.Parse(request.Metadata?.Entries ?? []);
        }
        catch (FormatException invalid)
        {
            throw new RpcException(new(StatusCode.InvalidArgument, invalid.Message));
        }

        await components.InitAsync(context.ComponentName, entries, context.Connection, context.CancellationToken);
        return new();
    }

    // A sidecar reads these once, at Init. It uses a component for actors only if it has ETAG and TRANSACTIONAL.
    public override Task<FeatureList> Features(Empty request, ServerCallContext context) =>
        Task.FromResult(new FeatureList { Names = { "ETAG", "TTL", "TRANSACTIONAL" } });

    public override Task<Empty> Ping(Empty request, ServerCallContext context) => Task.FromResult(new Empty());

    public override Task<GetResponse> Get(GetRequest request, ServerCallContext context)
    {
        var (client, outbox, _) = components.Of(context);
        request.Key = outbox.KeyFor(request.Key);
        return PackableKey.Parse(request.Key)?.Slot switch
        {
            null => StateReader.GetAsync(client, request, context.CancellationToken),
            var slot when slot == Slot.Metadata => WorkflowGets.GetMetadataAsync(client, recent, request.Key, context.CancellationToken),
            _ => WorkflowGets.GetEntryAsync(client, request.Key, context.CancellationToken),
        };
    }

    public override Task<BulkGetResponse> BulkGet(BulkGetRequest request, ServerCallContext context) =>
        request.Items.Any(static item => PackableKey.Parse(item.Key) is not null)
            ? WorkflowGets.GetAsync(components.Of(context).Client, request, context.CancellationToken)
            : StateReader.GetAsync(components.Of(context).Client, request, context.CancellationToken);

    public override Task<Empty> Set(SetRequest request, ServerCallContext context) =>
        WriteAsync(request, () => [StateWrite.From(request)], context);

    public override Task<Empty> Delete(DeleteRequest request, ServerCallContext context)
    {
        request.Key = components.Of(context).Outbox.KeyFor(request.Key);
        return WriteAsync(request, () => [StateWrite.From(request)], context);
    }

    // All items are validated before the first is written, so an invalid request changes nothing.
    public override Task<Empty> BulkSet(BulkSetRequest request, ServerCallContext context) =>
        WriteAsync(request, () => [.. request.Items.Select(StateWrite.From)], context);

    public override Task<Empty> BulkDelete(BulkDeleteRequest request, ServerCallContext context) =>
        WriteAsync(request, () => [.. request.Items.Select(StateWrite.From)], context);

    /// <param name="convert">Runs in the request's turn, because it copies the values.</param>
    private async Task<Empty> WriteAsync(IMessage request, Func<IReadOnlyList<StateWrite>> convert, ServerCallContext context)
    {
        var client = components.Of(context).Client;
        var (deadline, cancelled) = (context.Deadline, context.CancellationToken);
        await gate.RunAsync(request.CalculateSize(), SendAsync, cancelled);
        return new();

        async Task SendAsync()
        {
            var writes = convert();
            await TransactionRunner.ThrowIfPackedAsync(client, writes, cancelled);
            await settlement.RunAsync(writes, deadline, end => StateWriter.WriteAsync(client, writes, end, cancelled), cancelled);
        }
    }
}
