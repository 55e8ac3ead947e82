using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.TestKit.Releases;

/// <summary>
/// Provides the node program of an earlier release, for the upgrade tests that run before a release. See <see cref="ReleasedBuilds"/>.
/// </summary>
public static class ReleasedNode
{
    /// <summary>Returns the release's node as a value of <see cref="NodeClusterOptions.Program"/>, building it if necessary.</summary>
    /// <exception cref="FileNotFoundException"><see cref="ReleasedBuilds.FolderVariable"/> names a folder without this node.</exception>
    /// <exception cref="InvalidOperationException">The clone lacks the commit, or the build failed.</exception>
    public static async Task<IReadOnlyList<string>> GetAsync(Release release) =>
        [await ReleasedBuilds.GetAsync(release, "DaprDynamo.Node", "node")];
}
