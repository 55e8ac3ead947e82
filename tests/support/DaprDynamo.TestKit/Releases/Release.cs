using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.TestKit.Releases;

/// <summary>A published release of DaprDynamo. What it stored must open in the current version.</summary>
/// <param name="Version">The version of its packages.</param>
/// <param name="Commit">The commit that it was built from.</param>
public sealed record Release(string Version, string Commit)
{
    /// <summary>All releases, oldest first.</summary>
    public static IReadOnlyList<Release> All { get; } =
    [
        new("0.1.0", "1b46091"), new("0.2.0", "60a1892"), new("0.3.0", "8ed23d1"), new("0.4.0", "d17789a"), new("0.5.0", "00fee04"),
        new("0.6.0", "2a4df28"), new("0.7.0", "fde38ef"), new("0.8.0", "37a5b0a"),
    ];

    /// <summary>The only release whose nodes can run in one cluster with current ones.</summary>
    public static Release Previous => All[^1];

    /// <summary>The release with this version.</summary>
    public static Release Of(string version) => All.Single(release => release.Version == version);

    /// <summary>Returns the release with this version and all later ones, oldest first.</summary>
    public static IEnumerable<Release> Since(string version) => All.SkipWhile(release => release != Of(version));

    /// <summary>Returns the path of a stored file that this release's programs wrote.</summary>
    public string PathOfFixture(string name) =>
        Path.Combine(Programs.RepositoryRoot, "tests", "support", "DaprDynamo.TestKit", "Releases", Commit, name);
}
