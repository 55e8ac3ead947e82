using System.Collections.Concurrent;
using System.IO.Compression;
using System.Reflection;
using System.Runtime.Loader;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.TestKit.Releases;

/// <summary>
/// Loads the client and contracts assemblies of an earlier release from its packages, alongside the current ones. All other assemblies are
/// shared.
/// </summary>
public sealed class ReleasedPackages : AssemblyLoadContext
{
    private const string ClientName = "DaprDynamo.Client";
    private const string ContractsName = "DaprDynamo.Contracts";

    private static readonly ConcurrentDictionary<Release, ReleasedPackages> Loaded = new();

    private ReleasedPackages(Release release)
        : base($"Release {release.Version}")
    {
        Contracts = LoadPackage(ContractsName, release);
        Client = LoadPackage(ClientName, release);
    }

    /// <summary>The release's client.</summary>
    public Assembly Client { get; }

    /// <summary>The release's <c>DaprDynamo.Contracts</c> assembly.</summary>
    public Assembly Contracts { get; }

    /// <summary>
    /// Returns the assembly load context of a release. An assembly that is loaded into it binds to that release's client and contracts.
    /// </summary>
    public static ReleasedPackages Of(Release release) => Loaded.GetOrAdd(release, static key => new ReleasedPackages(key));

    private Assembly LoadPackage(string name, Release release)
    {
        var folder = Path.Combine(Programs.RepositoryRoot, "tests", "DaprDynamo.UnitTests", "Snapshots", "Released");
        using var package = ZipFile.OpenRead(Path.Combine(folder, $"{name}.{release.Version}.nupkg"));
        using var entry = package.GetEntry($"lib/net10.0/{name}.dll")!.Open();
        using var seekable = new MemoryStream();
        entry.CopyTo(seekable);
        seekable.Position = 0;
        return LoadFromStream(seekable);
    }
}
