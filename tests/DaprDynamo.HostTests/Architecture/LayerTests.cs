using System.Text.RegularExpressions;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Architecture;

/// <summary>
/// The folders of each project form layers, listed here from the bottom up. A folder uses only those before it in the list. The files
/// in the project's root folder are the top layer, unless the list places that folder elsewhere.
/// </summary>
[Trait("Tier", "CI")]
public partial class LayerTests
{
    private const string Client = "DaprDynamo.Client";
    private const string RootFolder = ".";

    // The source folder of each client type in the root namespace. These public types stay there for compatibility, so their names do not
    // show their folders.
    private static readonly Dictionary<string, string> ClientFolders = FindFoldersOfRootTypes(Client);

    private static readonly Dictionary<string, string[]> Layers = new(StringComparer.Ordinal)
    {
        ["DaprDynamo.Core"] =
        [
            "Invariants", "Ring", "Caching", "Versioning", "Membership", "Recovery", "Merkle", "Quorum", "Patching", "Filtering",
            "Paxos", "Transactions",
        ],
        ["DaprDynamo.Cluster"] =
        [
            "Scheduling", "Configuration", "Messages", "Diagnostics", "Records", "Membership", "Peers",
            "Replication", "Paxos", "Transfers", "AntiEntropy", "Reaping", "Recovery", "Gossip", "Rebalancing", "Health", "Listing",
            "Watches", "Operations", "Transactions", "Backups",
        ],
        ["DaprDynamo.Storage"] = ["Configuration", "Counts", "Commits", "Database", "Upgrades", "Memory", "Log", "Maintenance", "Listing"],
        ["DaprDynamo.Transport"] = ["Configuration", "Protocol", "Frames", "Links", "Carriers", "Discovery"],
        ["DaprDynamo.Contracts"] = ["Text", "Connections", "PublicApi", "Admin", "Telemetry", "Hub"],
        [Client] =
        [
            "Configuration", "Errors", "Diagnostics", "Http", "Routing", "Keys", "Filters", "Updates", "Batches", "Transactions", "Watches",
            "Locks", RootFolder, "Caching", "Admin", "Hosting", "Settings",
        ],
        ["DaprDynamo.Backup"] =
            ["Text", "Edits", "Entries", "Transfer", "Consistency", "Usage", "Files", "Chains", "Formats", "Archives", "Following"],
        ["DaprDynamo.DaprState"] = ["Keys", "Packing", "Events", "Values", "Workflows", "Reading", "Restoring", "Purging"],
        ["DaprDynamo.ServiceDefaults"] = ["Options", "Credentials", "Startup", "Health", "Telemetry", "Logging", "Guard"],
        ["DaprDynamo.HttpApi"] = ["Health", "Provisioning", "Guard", "Problems", "Watches", "Requests", "Docs"],
        ["DaprDynamo.Node"] =
        [
            "Configuration", "Access", "Hosting", "Diagnostics", "Health", "Telemetry", "PublicApi.Problems", "PublicApi.Admission",
            "PublicApi.Requests", "PublicApi.Responses", "PublicApi.Listing", "PublicApi.Watches", "PublicApi", "Admin",
        ],
        ["DaprDynamo.Portal"] =
        [
            "Configuration", "Http", "Nodes", "Polling", "Live", "History", "Audit", "Access", "Proxy", "Keys", "Transfers", "Restarts",
            "Workflows", "Hubs", "Components.Shared", "Components.Charts", "Components.Pages", "Components.Layout", "Components",
        ],
        ["DaprDynamo.StateStore"] = ["Protocol", "Configuration", "Sockets", "State", "Workflows", "Components", "Telemetry"],
        ["DaprDynamo.Tool"] =
        [
            "Output", "Control", "Settings", "Clients", "CommandLine", "Changes", "Keys", "Load", "Transfers", "Arguments", "Backups",
            "Workflows", "Commands",
        ],
        ["DaprDynamo.LocalCluster"] = ["Configuration", "Nodes", "Control", "Portal", "Commands"],
        ["DaprDynamo.Testing"] = ["Hosting"],
    };

    public static TheoryData<string> Projects => [.. Layers.Keys];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Source_folders_do_not_depend_on_folders_in_higher_layers(string project)
    {
        var upward = TypeDependency.All
            .Where(use => TypeDependency.ProjectOf(use.From) == project && TypeDependency.ProjectOf(use.To) == project)
            .Where(use => LayerOf(project, use.From) < LayerOf(project, use.To));

        TypeDependency.AssertNone(upward, $"A folder of {project} uses one above it:");
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void Every_source_folder_is_assigned_to_an_architecture_layer(string project)
    {
        var unlisted = TypeDependency.All.Select(use => use.From)
            .Distinct()
            .Where(type => TypeDependency.ProjectOf(type) == project && LayerOf(project, type) < 0);

        Assert.Empty(unlisted);
    }

    /// <summary>Returns the index of a type's folder in the project's list; -1 if the folder is not listed.</summary>
    private static int LayerOf(string project, string type)
    {
        var layers = Layers[project];
        var name = type[(project.Length + 1)..];
        if (project == Client && ClientFolders.TryGetValue(name.Split('`', '+', '/')[0], out var clientFolder))
        {
            return Array.IndexOf(layers, clientFolder);
        }

        return name.Contains('.', StringComparison.Ordinal)
            ? Array.FindIndex(layers, folder => name.StartsWith(folder + ".", StringComparison.Ordinal))
            : layers.Length;
    }

    /// <summary>Maps each type that is declared in a project's root namespace to the folder of its source file.</summary>
    private static Dictionary<string, string> FindFoldersOfRootTypes(string project)
    {
        var root = Path.Combine(Programs.RepositoryRoot, "src", project);
        var folders = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var file in Directory.GetDirectories(root).Append(root).SelectMany(folder => Directory.GetFiles(folder, "*.cs")))
        {
            var code = File.ReadAllText(file);
            if (code.Contains($"namespace {project};", StringComparison.Ordinal))
            {
                foreach (Match declaration in TypeDeclaration().Matches(code))
                {
                    folders[declaration.Groups["name"].Value] = Path.GetRelativePath(root, Path.GetDirectoryName(file)!);
                }
            }
        }

        return folders;
    }

    [GeneratedRegex(@"^(public|internal) [a-z ]*(class|record|struct|enum|interface) (?<name>[A-Z]\w*)", RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();
}
