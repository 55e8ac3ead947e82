namespace DaprDynamo.Portal.Live;

/// <summary>
/// Identifies a period in which a node has not been upgraded. A node logs every 404, so a poller requests a route that the node's release
/// lacks only once per session.
/// </summary>
/// <param name="FeedSince">When the portal's connection to the node last changed its state, as it does during most restarts.</param>
/// <param name="Version">The node's release, which reveals an upgrade even if the portal never lost the connection.</param>
internal readonly record struct NodeSession(DateTimeOffset FeedSince, string? Version)
{
    internal static NodeSession Of(NodeSnapshot node) => new(node.FeedSince, node.Stats?.Version);
}
