using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>Reads the input of <see cref="ClusterStatus"/> from a snapshot.</summary>
internal static class SnapshotProblems
{
    /// <summary>Returns the problems of each node, except those for whose first response the portal still waits.</summary>
    internal static List<NodeProblems> ListNodeProblems(this ClusterSnapshot cluster) =>
    [
        .. cluster.Nodes.Where(node => node.Value.Feed != FeedState.Connecting).Select(node => node.Value switch
        {
            { Feed: FeedState.Lost } lost => NodeProblems.Down(node.Key, lost.Failure, lost.Error),
            { Stats: { } stats } => NodeProblems.Of(node.Key, stats),
            _ => NodeProblems.Of(node.Key, []),
        }),
    ];
}
