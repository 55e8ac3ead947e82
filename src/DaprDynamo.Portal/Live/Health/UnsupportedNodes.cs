namespace DaprDynamo.Portal.Live.Health;

/// <summary>
/// Recognizes the nodes that are too old for this portal by the version in their statistics. Some ignore parameters, so the proxy
/// would otherwise return misleading results.
/// </summary>
internal static class UnsupportedNodes
{
    private static readonly Version OldestSupportedRelease = new(0, 5, 0);
    private static readonly Version FirstReleaseWithPatches = new(0, 6, 0);

    /// <summary>Describes the responding nodes that are too old.</summary>
    /// <returns>The description, without a final period; null if there is no such node.</returns>
    internal static string? Describe(ClusterSnapshot cluster)
    {
        var nodeIds = FindOlderThan(OldestSupportedRelease, cluster).ToList();
        var release = $"a release before {OldestSupportedRelease}, which this portal does not support";
        return nodeIds.Count == 0 ? null : $"{HealthWording.Subject(nodeIds, "runs", "run")} {release}";
    }

    internal static bool AnyLacksPatches(ClusterSnapshot cluster) => FindOlderThan(FirstReleaseWithPatches, cluster).Any();

    private static IEnumerable<string> FindOlderThan(Version required, ClusterSnapshot cluster) => cluster.Nodes
        .Where(node => node.Value is { Feed: FeedState.Live, Stats: { } stats } && IsOlder(stats.Version, required))
        .Select(node => node.Key);

    // A version can end with a prerelease label or a commit.
    private static bool IsOlder(string version, Version required) =>
        Version.TryParse(version.Split('-', '+')[0], out var release) && release < required;
}
