using System.Text;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>Kills the tool and a node during a restore and during a backup, on real processes.</summary>
[Trait("Tier", "Release")]
public sealed class KillTests : IDisposable
{
    private const int KeyCount = 300;

    // The rates of a command that is killed long before it could finish, and of one that lasts long enough to have a node killed.
    private const string SlowRate = "20";
    private const string ModerateRate = "100";

    private readonly TempFolder _folder = new();

    /// <summary>Every fifth key has two siblings.</summary>
    private readonly List<Entry> _entries =
    [
        .. Enumerable.Range(0, KeyCount).Select(number =>
            new Entry(
                $"k{number:000}",
                [.. Enumerable.Range(0, number % 5 == 0 ? 2 : 1).Select(sibling => RandomValue((2 * number) + sibling))])),
    ];

    [Fact]
    public async Task Killing_the_tool_or_a_node_loses_nothing_and_the_command_can_be_repeated()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions());
        var client = new DaprDynamoClient(cluster.Http, LongTimeouts.Client with { BaseAddress = cluster.Nodes[2].Address });
        var goodFile = await WriteFileAsync("good.backup");
        var partial = new FileInfo(Path.Combine(_folder.Path, "good.backup" + ReplacementFile.PartialSuffix));

        // Kill the tool during a restore. Then repeat the restore, and kill the node that the tool was given.
        await using (var killed = Start(cluster, "restore", "good.backup", "--rate", SlowRate))
        {
            await WaitForKeyAsync(client, _entries[5].Key, killed);
            await killed.KillAsync();
        }

        await using (var repeated = Start(cluster, "restore", "good.backup", "--overwrite", "--rate", ModerateRate))
        {
            await WaitForKeyAsync(client, _entries[KeyCount / 3].Key, repeated);
            await cluster.Nodes[0].KillAsync();
            await AssertSucceedsAsync(repeated, "keys that had not changed.");
        }

        await cluster.Nodes[0].RestartAsync();
        await AssertHasAllEntriesAsync(new EntrySource(client, new SourceOptions()).ReadAsync());

        // Kill the tool during a backup. Then repeat the backup, and kill and restart a node.
        await using (var killed = Start(cluster, "backup", "good.backup", "--rate", SlowRate))
        {
            await WaitForOutputAsync(partial, killed);
            await killed.KillAsync();
        }

        Assert.Equal(goodFile, await File.ReadAllBytesAsync(Path.Combine(_folder.Path, "good.backup")));
        await Assert.ThrowsAsync<BackupFileException>(async () => await ReadFile(partial.FullName).CountAsync());
        var earlierPageCount = await CountPagesAsync(cluster);
        await using (var repeated = Start(cluster, "backup", "good.backup", "--rate", ModerateRate))
        {
            // A tool that has not reached the cluster yet knows no other node. The killed one may have had a page in flight.
            await Poll.UntilAsync(async () => await CountPagesAsync(cluster) > earlierPageCount + 2, repeated.Output.ToString);
            await cluster.Nodes[0].KillAsync();
            await cluster.Nodes[0].RestartAsync();
            await AssertSucceedsAsync(repeated, "Backed up 300 keys");
        }

        partial.Refresh();
        Assert.False(partial.Exists);
        await AssertHasAllEntriesAsync(ReadFile(Path.Combine(_folder.Path, "good.backup")));
    }

    public void Dispose() => _folder.Dispose();

    private static EntryValue RandomValue(int seed) =>
        new(new RawJson(Encoding.ASCII.GetBytes($"\"{new Random(seed).GetHexString(10_000)}\"")));

    private static IAsyncEnumerable<Entry> ReadFile(string path) =>
        new BackupFileReader(new MemoryStream(File.ReadAllBytes(path))).ReadAsync();

    private static Task WaitForKeyAsync(DaprDynamoClient client, string key, ChildProcess tool) =>
        Poll.UntilAsync(async () => (await client.GetAsync<RawJson>(key)).Exists, tool.Output.ToString);

    private static Task WaitForOutputAsync(FileInfo file, ChildProcess tool) => Poll.UntilAsync(
        () =>
        {
            file.Refresh();
            return tool.HasExited || file.Exists;
        },
        tool.Output.ToString);

    private static async Task<long> CountPagesAsync(NodeCluster cluster)
    {
        var statistics = await Task.WhenAll(cluster.Nodes.Select(node => node.GetAsync<StatsResponse>("/admin/stats")));
        return statistics.Sum(node => node.Requests!.Operations.GetValueOrDefault("list")?.CountWithoutErrors ?? 0);
    }

    private static async Task AssertSucceedsAsync(ChildProcess tool, string message) =>
        Assert.True(await tool.WaitForExitAsync() == 0 && tool.Output.Contains(message), tool.Output.ToString());

    private ChildProcess Start(NodeCluster cluster, params string[] arguments) =>
        LocalClusterProcess.Start(_folder, [.. arguments, "--address", cluster.Nodes[0].Address.ToString(), "--timeout", "10m"]);

    private async Task<byte[]> WriteFileAsync(string name)
    {
        using var content = new MemoryStream();
        await using var writer = new BackupFileWriter(content, new(DateTimeOffset.UnixEpoch, Prefix: "", ClusterId: null));
        foreach (var entry in _entries)
        {
            await writer.WriteAsync(entry);
        }

        await writer.CompleteAsync([]);
        await File.WriteAllBytesAsync(Path.Combine(_folder.Path, name), content.ToArray());
        return content.ToArray();
    }

    private async Task AssertHasAllEntriesAsync(IAsyncEnumerable<Entry> entries)
    {
        var actual = await entries.ToListAsync();
        Assert.Equal(_entries.Select(entry => (entry.Key, entry.Values.Count)), actual.Select(entry => (entry.Key, entry.Values.Count)));
        Assert.All(_entries.Zip(actual), pair => Assert.True(pair.First.Values.ToHashSet().SetEquals(pair.Second.Values), pair.First.Key));
    }
}
