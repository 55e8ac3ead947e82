using DaprDynamo.Transport.Links;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace DaprDynamo.Transport.Carriers;

/// <summary>Accepts TCP connections from other nodes (links) on a Kestrel endpoint that is dedicated to them.</summary>
public sealed class TcpLinkHandler(LinkServer server) : ConnectionHandler
{
    /// <inheritdoc/>
    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        if (connection.Features.Get<IConnectionSocketFeature>() is { Socket: var socket })
        {
            LinkSocket.EnableKeepAlive(socket);
        }

        var caller = connection.RemoteEndPoint?.ToString() ?? "an unknown address";
        var hasEndedGracefully = await server.ServeAsync(connection.Transport, caller, connection.ConnectionClosed).ConfigureAwait(false);
        if (!hasEndedGracefully)
        {
            connection.Abort();
        }
    }
}
