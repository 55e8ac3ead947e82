using Grpc.Core;

namespace DaprDynamo.StateStore.Protocol;

/// <summary>The header in which a sidecar names the component of a call.</summary>
internal static class ComponentHeader
{
    internal const string Name = "x-component-instance";

    /// <returns>Null if the header is missing or empty.</returns>
    internal static string? Read(ServerCallContext context) =>
        context.GetHttpContext().Request.Headers[Name] is [{ Length: > 0 } name, ..] ? name : null;
}
