using System.Runtime.Versioning;
using DaprDynamo.Disk;
using DaprDynamo.HostTests.Portal.Access;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.LocalCluster.Nodes;
using DaprDynamo.Portal.Audit;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests who may use the programs' new files. Modes are octal, and 2777 is a volume with Kubernetes's fsGroup.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class DataPermissionTests : IDisposable
{
    private readonly TempFolder _volume = new();

    public DataPermissionTests() => Needs.Linux("new folders inherit the setgid bit");

    private string Data => Path.Combine(_volume.Path, "parent", "data");

    public void Dispose() => _volume.Dispose();

    [Theory]
    [InlineData("755", "700", "600")]
    [InlineData("1777", "700", "600")]
    [InlineData("2750", "2750", "640")]
    [InlineData("2777", "2770", "660")]
    [Trait("Tier", "CI")]
    public async Task Node_shares_its_data_only_with_the_group_of_a_setgid_folder(string volume, string folder, string file)
    {
        SetMode(_volume.Path, volume);

        await using var node = await StartAndWriteAsync();

        Assert.Equal([volume, folder, folder], [ModeOf(_volume.Path), ModeOf(Path.GetDirectoryName(Data)!), ModeOf(Data)]);
        string[] names = ["records-0.log", "records-1.log", "store.db", "store.db-shm", "store.db-wal", "store.lock"];
        Assert.Equal(names.Select(name => $"{name} {file}"), ListFiles());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_leaves_existing_permissions_unchanged()
    {
        await (await StartAndWriteAsync()).DisposeAsync();
        SetMode(Data, "2775");
        Array.ForEach(Directory.GetFiles(Data), path => SetMode(path, "644"));

        await (await StartAndWriteAsync()).DisposeAsync();

        Assert.Equal("2775", ModeOf(Data));
        Assert.Equal(["store.db 644", "store.lock 644"], ListFiles());
    }

    /// <summary>Another account may copy a data directory of 0.5.0 or earlier, and its copy needs the logs too.</summary>
    [Theory]
    [InlineData("644")]
    [InlineData("640")]
    [Trait("Tier", "CI")]
    public async Task New_logs_have_the_permissions_of_the_existing_database(string mode)
    {
        await (await StartAndWriteAsync()).DisposeAsync();
        SetMode(Data, "755");
        Array.ForEach(Directory.GetFiles(Data), path => SetMode(path, mode));

        await using var node = await StartAndWriteAsync();

        string[] names = ["records-0.log", "records-1.log", "store.db", "store.db-shm", "store.db-wal", "store.lock"];
        Assert.Equal(names.Select(name => $"{name} {mode}"), ListFiles());
    }

    [Fact]
    public void Rotated_audit_log_keeps_its_permissions()
    {
        var file = new AuditFile(Data, "audit", maxSizeBytes: 1);
        var entry = new AuditEntry(DateTimeOffset.UnixEpoch, "ann", "sign in", "done");
        file.Append(entry);
        SetMode(Path.Combine(Data, "audit.jsonl"), "644");

        file.Append(entry);

        Assert.Equal(["audit.1.jsonl 644", "audit.jsonl 644"], ListFiles());
    }

    [Theory]
    [InlineData(FileAudience.OwnerAndGrantedGroup, "644")]
    [InlineData(FileAudience.Owner, "600")]
    public void Replaced_file_keeps_its_permissions_unless_it_holds_credentials(FileAudience audience, string mode)
    {
        var path = Path.Combine(_volume.Path, "nodes.json");
        File.WriteAllText(path, "[]");
        SetMode(path, "644");

        AtomicFile.Write(path, path + ".new", "[1]"u8, audience);

        Assert.Equal(mode, ModeOf(path));
    }

    [Theory]
    [InlineData("755", "700", "600")]
    [InlineData("2777", "2770", "660")]
    [Trait("Tier", "CI")]
    public async Task Portal_shares_its_data_only_with_the_group_of_a_setgid_folder(string volume, string folder, string file)
    {
        SetMode(_volume.Path, volume);
        await using var node = await TestNode.StartAsync();
        await using var portal = await PortalUnderTest.StartAsync(
            $"--Portal:DataDirectory={Data}", "--Portal:Token=operators-secret", $"--Portal:Nodes:0={node.Address}",
            "--Portal:RememberNodes=true");

        using var signedIn = await portal.SignInAsync("operators-secret");

        string[] names = ["audit.jsonl", "history.db", "history.db-wal", "history.lock", "nodes.json", "rights.json"];
        await Poll.UntilAsync(
            () => names.Select(name => $"{name} {file}").SequenceEqual(ListFiles()), () => string.Join(", ", ListFiles()));
        Assert.Equal(folder, ModeOf(Data));
        Assert.EndsWith("700", ModeOf(Path.Combine(Data, "keys")), StringComparison.Ordinal);
    }

    [Fact]
    public void Folder_of_the_local_cluster_is_private()
    {
        ClusterFolder.Open(new LocalClusterOptions { DataDirectory = Data, NodeCount = 1, IsNodeCountSpecified = false, Port = 0 });

        Assert.Equal("700", ModeOf(Data));
        Assert.Equal(["nodes 600"], ListFiles());
    }

    private static string ModeOf(string path) => Convert.ToString((int)new FileInfo(path).UnixFileMode, 8);

    private static void SetMode(string path, string mode) => File.SetUnixFileMode(path, (UnixFileMode)Convert.ToInt32(mode, 8));

    /// <summary>Omits the identity, which the node replaces in the background.</summary>
    private List<string> ListFiles() =>
    [
        .. Directory.GetFiles(Data).Where(path => !Path.GetFileName(path).StartsWith("store.identity", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal).Select(path => $"{Path.GetFileName(path)} {ModeOf(path)}"),
    ];

    private async Task<TestNode> StartAndWriteAsync()
    {
        var node = await TestNode.StartAsync(
            new Dictionary<string, string?>(StringComparer.Ordinal) { ["Dynamo:Storage"] = null, ["Dynamo:DataDirectory"] = Data });
        await node.WaitUntilReadyAsync();
        (await new KeyApi(node.Http, node.Address).PostAsync(Guid.NewGuid().ToString(), "1")).ShouldBe(201);
        return node;
    }
}
