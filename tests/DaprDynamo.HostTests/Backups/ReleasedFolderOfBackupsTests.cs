using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Files;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.HostTests.Backups;

/// <summary>An earlier release's tool wrote this folder: a backup of the prefix "plain/", and then one of all keys.</summary>
public sealed class ReleasedFolderOfBackupsTests
{
    public static TheoryData<string> Versions => [.. Release.Since("0.4.0").Select(release => release.Version)];

    public static TheoryData<string> VersionsWithChains => [.. Release.Since("0.7.0").Select(release => release.Version)];

    [Theory]
    [MemberData(nameof(Versions))]
    [Trait("Tier", "CI")]
    public async Task Every_backup_is_verified_and_the_newest_is_restored(string version)
    {
        using var folder = new TempFolder();
        folder.Unpack(Release.Of(version).PathOfFixture("backups.tar.gz"));
        await using var cluster = await TestCluster.StartAsync(1);
        using var tool = new ToolRun();
        var keyCounts = new List<int>();

        foreach (var file in Directory.GetFiles(folder.Path, "*.backup"))
        {
            keyCounts.Add((await tool.RunAsync("verify", file, "--json")).ShouldSucceed().Json.GetProperty("keys").GetInt32());
        }

        // A folder is restored only if all its backups have one prefix.
        File.Delete(Directory.GetFiles(folder.Path, "*.backup").Min(StringComparer.Ordinal)!);
        (await tool.RunAsync("restore", folder.Path, "--address", cluster[1].Address.ToString())).ShouldSucceed();

        Assert.Equal([20, 29], keyCounts.Order());
        var client = new DaprDynamoClient(cluster.Http, new DaprDynamoClientOptions { BaseAddress = cluster[1].Address });
        var plain = await client.ListAsync<int>("plain/").ToListAsync();
        Assert.Equal(Enumerable.Range(0, 20), plain.Select(each => each.Value.Value).Order());
        Assert.Equal(["one", "other"], (await client.GetAsync<string>("siblings")).Siblings.Order(StringComparer.Ordinal));
        Assert.Equal($"{5:D100000}", (await client.GetAsync<string>("large/5")).Value);
    }

    [Theory]
    [MemberData(nameof(VersionsWithChains))]
    public async Task Chain_is_restored_with_its_increment(string version)
    {
        using var folder = new TempFolder();
        folder.Unpack(Release.Of(version).PathOfFixture("chain.tar.gz"));
        await using var cluster = await TestCluster.StartAsync(1);
        using var tool = new ToolRun();

        (await tool.RunAsync("restore", folder.Path, "--address", cluster[1].Address.ToString())).ShouldSucceed();

        var client = new DaprDynamoClient(cluster.Http, LongTimeouts.Client with { BaseAddress = cluster[1].Address });
        var restored = await client.ListAsync<string>("").Select(each => $"{each.Key}={each.Value.Value}").ToListAsync();
        Assert.Equal(["chain/changed=new", "chain/created=new", "chain/kept=old"], restored);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Backup_is_pruned_once_a_later_one_of_its_series_is_as_large(string version)
    {
        using var folder = new TempFolder();
        folder.Unpack(Release.Of(version).PathOfFixture("backups.tar.gz"));
        using var store = new FolderStore(folder.Path);
        var old = StoredBackup.FindAll(await store.ListAsync(prefix: "", CancellationToken.None))[0];
        var dayAfter = old.Name.StartedAt.AddDays(1);

        // Since 0.8.0, backups are consistent by default, and only a consistent one can replace those.
        var backup = new BackupInfo(dayAfter, "", KeyCount: 29, []) { ConsistentAt = dayAfter };
        var added = BackupSummary.Of(old.Name with { StartedAt = backup.StartedAt.UtcDateTime }, backup, old.SizeBytes);
        var pruner = new BackupPruner(store, _ => Task.CompletedTask);

        // A backup of 0.4.0 has no summary, so its size stands in for its number of keys.
        var shrunken = added with { SizeBytes = old.SizeBytes / 3, KeyCount = added.KeyCount / 3 };

        Assert.Empty(await pruner.PruneAsync(shrunken, keep: 1, CancellationToken.None));
        Assert.Equal([store.LocationOf(old.Name.ToString())], await pruner.PruneAsync(added, keep: 1, CancellationToken.None));
    }
}
