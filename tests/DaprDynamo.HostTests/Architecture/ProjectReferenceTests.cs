using Xunit;

namespace DaprDynamo.HostTests.Architecture;

/// <summary>Checks that each project depends only on the projects that the design allows.</summary>
[Trait("Tier", "CI")]
public class ProjectReferenceTests
{
    private static readonly Dictionary<string, string[]> AllowedDependencies = new(StringComparer.Ordinal)
    {
        ["DaprDynamo.Contracts"] = [],
        ["DaprDynamo.Core"] = [],
        ["DaprDynamo.Disk"] = [],
        ["DaprDynamo.ServiceDefaults"] = ["DaprDynamo.Contracts", "DaprDynamo.Disk"],
        ["DaprDynamo.HttpApi"] = ["DaprDynamo.Contracts", "DaprDynamo.Core", "DaprDynamo.ServiceDefaults"],
        ["DaprDynamo.Client"] = ["DaprDynamo.Contracts"],
        ["DaprDynamo.Backup"] = ["DaprDynamo.Contracts", "DaprDynamo.Client", "DaprDynamo.Disk"],
        ["DaprDynamo.DaprState"] = ["DaprDynamo.Contracts", "DaprDynamo.Client"],
        ["DaprDynamo.Dapr"] = ["DaprDynamo.Contracts"],
        ["DaprDynamo.Cluster"] = ["DaprDynamo.Core"],
        ["DaprDynamo.Storage"] = ["DaprDynamo.Core", "DaprDynamo.Cluster", "DaprDynamo.Disk"],
        ["DaprDynamo.Transport"] = ["DaprDynamo.Core", "DaprDynamo.Cluster", "DaprDynamo.Dapr", "DaprDynamo.Contracts"],
        ["DaprDynamo.Node"] =
        [
            "DaprDynamo.Contracts", "DaprDynamo.ServiceDefaults", "DaprDynamo.HttpApi", "DaprDynamo.Dapr",
            "DaprDynamo.Core", "DaprDynamo.Cluster", "DaprDynamo.Storage", "DaprDynamo.Transport", "DaprDynamo.Disk",
        ],
        ["DaprDynamo.Portal"] =
        [
            "DaprDynamo.Contracts", "DaprDynamo.Client", "DaprDynamo.Backup", "DaprDynamo.ServiceDefaults", "DaprDynamo.Dapr",
            "DaprDynamo.HttpApi", "DaprDynamo.DaprState", "DaprDynamo.Disk",
            // The portal needs Core to locate keys on the ring and to parse the node addresses in its settings.
            "DaprDynamo.Core",
        ],
        ["DaprDynamo.StateStore"] =
            ["DaprDynamo.Contracts", "DaprDynamo.Client", "DaprDynamo.ServiceDefaults", "DaprDynamo.DaprState", "DaprDynamo.Disk"],
        ["DaprDynamo.Tool"] =
        [
            "DaprDynamo.Contracts", "DaprDynamo.Client", "DaprDynamo.ServiceDefaults", "DaprDynamo.Backup", "DaprDynamo.HttpApi",
            "DaprDynamo.DaprState", "DaprDynamo.Disk",
        ],
        ["DaprDynamo.LocalCluster"] =
        [
            // The tool hosts nodes and the portal, but talks to them through their public APIs, never to the engine directly.
            "DaprDynamo.Contracts", "DaprDynamo.Client", "DaprDynamo.ServiceDefaults", "DaprDynamo.Node", "DaprDynamo.Portal",
            "DaprDynamo.Tool", "DaprDynamo.StateStore", "DaprDynamo.HttpApi", "DaprDynamo.Disk",
        ],
        ["DaprDynamo.Testing"] =
        [
            "DaprDynamo.Contracts", "DaprDynamo.Client", "DaprDynamo.Node",
            // The package gives the nodes their ring and their stores, and reads their readiness.
            "DaprDynamo.Core", "DaprDynamo.Cluster", "DaprDynamo.Storage",
        ],
    };

    public static TheoryData<string> Projects => [.. TypeDependency.Projects];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Project_depends_only_on_allowed_projects(string project)
    {
        var forbidden = TypeDependency.All.Where(use => TypeDependency.ProjectOf(use.From) == project)
            .Where(use => TypeDependency.ProjectOf(use.To) is { } used && used != project && !AllowedDependencies[project].Contains(used));

        TypeDependency.AssertNone(forbidden, $"{project} uses a project that it may not:");
    }
}
