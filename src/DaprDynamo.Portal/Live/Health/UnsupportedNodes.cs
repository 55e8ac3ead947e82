namespace DaprDynamo.Portal.Live.Health;

/// <summary>
/// Recognizes the nodes that are too old for this portal by the version in their statistics. Some ignore parameters, so the proxy
/// would otherwise return misleading results.
/// </summary>
internal static class UnsupportedNodes
{
    private static readonly Version OldestSupportedRelease = new(0, 5, 0);

    /// <summary>Describes the responding nodes that are too old.</summary>
    /// <returns>The description, without a final period; null if there is no such node.</returns>
    internal static string? Describe(ClusterSnapshot cluster)
    {
        var nodeIds = cluster.Nodes
            .Where(node => node.Value is { Feed: FeedState.Live, Stats: { } stats } && IsTooOld(stats.Version))
            .Select(node => node.Key).ToList();
        var release = $"a release before {OldestSupportedRelease}, which this portal does not support";
        return nodeIds.Count == 0 ? null : $"{HealthWording.Subject(nodeIds, "runs", "run")} {release}";
    }

    // A version can end with a prerelease label or a commit.
    private static bool IsTooOld(string version) =>
        Version.TryParse(version.Split('-', '+')[0], out var release) && release < OldestSupportedRelease;
}
