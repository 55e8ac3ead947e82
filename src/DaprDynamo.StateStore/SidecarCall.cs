using System.Runtime.Versioning;
using DaprDynamo.StateStore.Components;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.Sockets;
using DaprDynamo.StateStore.State;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.StateStore;

/// <summary>Identifies the component and the sidecar of a gRPC call.</summary>
[UnsupportedOSPlatform("windows")]
internal static class SidecarCall
{
    extension(ServerCallContext context)
    {
        internal string ComponentName => ComponentHeader.Read(context)
            ?? throw StateErrors.InvalidRequest($"The header '{ComponentHeader.Name}' must contain the component's name.");

        internal SidecarConnection Connection => context.GetHttpContext().Features.GetRequiredFeature<SidecarConnection>();
    }

    internal static ComponentUse Of(this ComponentRegistry components, ServerCallContext context) =>
        components.Use(context.ComponentName, context.Connection);
}
