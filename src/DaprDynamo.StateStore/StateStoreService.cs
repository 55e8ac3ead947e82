using System.Runtime.Versioning;
using DaprDynamo.Client;
using DaprDynamo.StateStore.Components;
using DaprDynamo.StateStore.Configuration;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.Sockets;
using DaprDynamo.StateStore.State;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.StateStore;

/// <summary>The gRPC service that Dapr sidecars call for the component type <c>state.daprdynamo</c>.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class StateStoreService(ComponentRegistry components) : Protocol.StateStore.StateStoreBase
{
    /// <summary>The header in which a sidecar sends the component's name.</summary>
    internal const string ComponentHeader = "x-component-instance";

    public override async Task<Empty> Init(InitRequest request, ServerCallContext context)
    {
        ClusterSettings settings;
        TimeSpan initWait;
        try
        {
            (settings, initWait) = ClusterSettings.Parse(request.Metadata?.Entries ?? []);
        }
        catch (FormatException invalid)
        {
            throw new RpcException(new(StatusCode.InvalidArgument, invalid.Message));
        }

        await components.InitAsync(ComponentNameOf(context), settings, initWait, ConnectionOf(context), context.CancellationToken);
        return new();
    }

    // TRANSACTIONAL is not listed, because the store cannot write several keys atomically.
    public override Task<FeatureList> Features(Empty request, ServerCallContext context) =>
        Task.FromResult(new FeatureList { Names = { "ETAG", "TTL" } });

    public override Task<Empty> Ping(Empty request, ServerCallContext context) => Task.FromResult(new Empty());

    public override Task<GetResponse> Get(GetRequest request, ServerCallContext context) =>
        StateReader.GetAsync(ClientOf(context), request, context.CancellationToken);

    public override Task<BulkGetResponse> BulkGet(BulkGetRequest request, ServerCallContext context) =>
        StateReader.GetAsync(ClientOf(context), request, context.CancellationToken);

    public override Task<Empty> Set(SetRequest request, ServerCallContext context) => WriteAsync([StateWrite.From(request)], context);

    public override Task<Empty> Delete(DeleteRequest request, ServerCallContext context) => WriteAsync([StateWrite.From(request)], context);

    // All items are validated before the first is written, so an invalid request changes nothing.
    public override Task<Empty> BulkSet(BulkSetRequest request, ServerCallContext context) =>
        WriteAsync([.. request.Items.Select(StateWrite.From)], context);

    public override Task<Empty> BulkDelete(BulkDeleteRequest request, ServerCallContext context) =>
        WriteAsync([.. request.Items.Select(StateWrite.From)], context);

    private static string ComponentNameOf(ServerCallContext context) =>
        context.GetHttpContext().Request.Headers[ComponentHeader] is [{ Length: > 0 } name, ..]
            ? name
            : throw StateErrors.InvalidRequest($"The header '{ComponentHeader}' must contain the component's name.");

    private static SidecarConnection ConnectionOf(ServerCallContext context) =>
        context.GetHttpContext().Features.GetRequiredFeature<SidecarConnection>();

    private DaprDynamoClient ClientOf(ServerCallContext context) => components.Use(ComponentNameOf(context), ConnectionOf(context));

    private async Task<Empty> WriteAsync(IReadOnlyList<StateWrite> writes, ServerCallContext context)
    {
        await StateWriter.WriteAsync(ClientOf(context), writes, context.CancellationToken);
        return new();
    }
}
