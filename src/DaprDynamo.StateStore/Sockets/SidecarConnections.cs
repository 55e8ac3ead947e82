using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.StateStore.Sockets;

/// <summary>Tracks the open connections, because Dapr's protocol has no call by which a sidecar stops using a component.</summary>
internal sealed class SidecarConnections
{
    private readonly ConcurrentDictionary<SidecarConnection, bool> _open = new();

    /// <summary>Returns the open connections that have used a component.</summary>
    internal IReadOnlyList<SidecarConnection> FindUsersOf(string componentName) =>
        [.. _open.Keys.Where(connection => connection.HasUsed(componentName))];

    /// <summary>Serves a connection, and tracks it until it is closed. This method is a connection middleware of Kestrel.</summary>
    internal async Task TrackAsync(ConnectionContext context, ConnectionDelegate next)
    {
        var connection = new SidecarConnection(context.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket);
        context.Features.Set(connection);
        _open[connection] = true;
        try
        {
            await next(context);
        }
        finally
        {
            _open.TryRemove(connection, out _);
            connection.MarkClosed();
        }
    }
}
