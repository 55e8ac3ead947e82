using System.Collections.Concurrent;
using System.Net;
using DaprDynamo.Client;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// A route of the admin API that older releases lack. A node logs every 404, so the route is not requested again until the node may have
/// been upgraded. Thread-safe.
/// </summary>
internal sealed class OptionalRoute
{
    // The connection changes its state during most restarts. The version reveals an upgrade even if the portal never lost the connection.
    private readonly ConcurrentDictionary<string, (DateTimeOffset FeedSince, string? Version)> _lackingNodes = new(StringComparer.Ordinal);

    /// <summary>Sends a request, unless the node is known to lack the route.</summary>
    /// <returns>Null if the node lacks the route.</returns>
    internal async Task<T?> RequestAsync<T>(NodeSnapshot node, Func<Task<T>> send)
        where T : class
    {
        var session = (node.FeedSince, node.Stats?.Version);
        if (_lackingNodes.GetValueOrDefault(node.Address.Name) == session)
        {
            return null;
        }

        try
        {
            return await send();
        }
        catch (DaprDynamoException failure) when (failure.Status == HttpStatusCode.NotFound)
        {
            _lackingNodes[node.Address.Name] = session;
            return null;
        }
    }
}
