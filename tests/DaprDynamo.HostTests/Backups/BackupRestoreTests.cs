using System.Text;
using DaprDynamo.Backup;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Hosting;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Backs up and restores keys on real nodes. Each test uses keys with its own prefix.</summary>
/// <remarks>These tests run alone, because the largest record must reach a majority within the time limit of a Paxos round.</remarks>
[Collection(WholeProcessCollection.Name)]
public sealed class BackupRestoreTests(BackupRestoreTests.Clusters clusters) : IClassFixture<BackupRestoreTests.Clusters>
{
    private readonly string _prefix = NewPrefix();

    private DaprDynamoClient Large => clusters.LargeClient;

    private DaprDynamoClient Small => clusters.SmallClient;

    [Fact]
    public async Task Backup_restores_into_a_cluster_of_another_size_with_siblings_and_expiries()
    {
        var many = Numbered($"{_prefix}many/", 1100);
        await new EntryWriter(Large, new WriteOptions()).WriteAsync(many.ToAsyncEnumerable());
        var clock = (await Large.CreateAsync($"{_prefix}siblings", "replaced")).Current.Clock!;
        await Large.PutAsync($"{_prefix}siblings", "a", clock, ValueExpiry.At(Tomorrow));
        await Large.PutAsync($"{_prefix}siblings", "b", clock, ValueExpiry.Never);
        await Large.PutAsync($"{_prefix}siblings", "c", clock, ValueExpiry.At(Tomorrow.AddHours(1)));
        await Large.CreateAsync($"{_prefix}ü/../ ?#", 1, ValueExpiry.At(Tomorrow));
        await Large.CreateAsync($"{_prefix}deleted", 1);
        await Large.DeleteAsync($"{_prefix}deleted");
        using var file = new MemoryStream();

        var backup = await new BackupJob(Large, new() { Prefix = _prefix, Scope = ReadScope.AllReplicas }).RunAsync(file);
        var restored = await RestoreAsync(Small, file.ToArray(), new WriteOptions());

        Entry[] expected =
        [
            .. many,
            EntryOf($"{_prefix}siblings", Value("\"a\"", Tomorrow), Value("\"b\""), Value("\"c\"", Tomorrow.AddHours(1))),
            EntryOf($"{_prefix}ü/../ ?#", Value("1", Tomorrow)),
        ];
        Assert.Equal((1102, 0, 1102), (backup.KeyCount, backup.Warnings.Count, restored.Written));
        Assert.Equal(expected.Select(TextOf), await ReadClusterAsync(Small, _prefix));
    }

    [Theory]
    [InlineData(false, 2, 2, "old")]
    [InlineData(true, 4, 0, "2")]
    public async Task Repeated_restore_gives_the_same_keys_and_no_extra_siblings(bool overwrites, int written, int existing, string kept)
    {
        var file = await FileOfAsync(
        [
            EntryOf($"{_prefix}a", Value("1")), EntryOf($"{_prefix}b", Value("\"2\"")),
            EntryOf($"{_prefix}c", Value("3"), Value("4", Tomorrow)), EntryOf($"{_prefix}d", Value("5"), Value("6")),
        ]);
        await Large.CreateAsync($"{_prefix}b", "old");
        await Large.CreateAsync($"{_prefix}d", "old");
        var before = await ReadClusterAsync(Large, _prefix);
        var options = new WriteOptions { Overwrites = overwrites };

        var predicted = await RestoreAsync(Large, file, options with { IsDryRun = true });
        Assert.Equal(before, await ReadClusterAsync(Large, _prefix));
        var first = await RestoreAsync(Large, file, options);
        var afterFirst = await ReadClusterAsync(Large, _prefix);
        var second = await RestoreAsync(Large, file, options);

        Assert.Equal(new WriteReport { Written = written, Existing = existing }, first);
        Assert.Equal(first with { Replaced = overwrites ? 2 : 0 }, predicted);
        Assert.Equal(overwrites ? new WriteReport { Unchanged = 4 } : new WriteReport { Existing = 4 }, second);
        Assert.Equal(afterFirst, await ReadClusterAsync(Large, _prefix));
        Assert.Equal(kept, (await Large.GetAsync<string>($"{_prefix}b")).Value);
        Assert.Equal(overwrites ? 2 : 1, (await Large.GetAsync<RawJson>($"{_prefix}d")).Siblings.Count);
    }

    [Fact]
    public async Task Existing_keys_are_skipped_even_if_their_values_exceed_a_batch_response()
    {
        var large = Numbered(_prefix, count: 6, valueLength: 1_000_000);
        await new EntryWriter(Small, new WriteOptions()).WriteAsync(large.ToAsyncEnumerable());

        var report = await RestoreAsync(Small, await FileOfAsync(Numbered(_prefix, count: 6)), new WriteOptions());

        Assert.Equal(new WriteReport { Existing = 6 }, report);
    }

    [Fact]
    public async Task Restore_selects_by_prefix_skips_expired_values_and_reports_rejected_keys()
    {
        var past = DateTimeOffset.UtcNow.AddDays(-1);
        var file = await FileOfAsync(
        [
            EntryOf($"{_prefix}other", Value("1")),
            EntryOf($"{_prefix}in/expired", Value("1", past)),
            EntryOf($"{_prefix}in/partly", Value("1", past), Value("2", Tomorrow)),
            EntryOf($"{_prefix}in/too-far", Value("1", Tomorrow.AddYears(20))),
            EntryOf($"{_prefix}in/too-large", Value($"\"{new string('x', KeyApi.MaxBatchSizeBytes)}\"")),
        ]);

        var (report, _, _) = await new RestoreJob(Small, new()) { Filter = new($"{_prefix}in/") }.RunAsync(new MemoryStream(file));

        Assert.Equal((1, 1, 2), (report.Written, report.Expired, report.Rejected));
        Assert.Equal([$"{_prefix}in/too-far", $"{_prefix}in/too-large"], report.Rejections.Select(rejection => rejection.Key).Order());
        Assert.Equal([TextOf(EntryOf($"{_prefix}in/partly", Value("2", Tomorrow)))], await ReadClusterAsync(Small, _prefix));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 5)]
    public async Task Keys_of_a_truncated_file_are_restored_only_when_salvaged(bool salvages, int restoredCount)
    {
        var entries = Numbered(_prefix, count: 5);

        // Cut into the last checksum, which follows the entries and their own checksum.
        var truncated = (await FileOfAsync(entries))[..^30];
        var job = new RestoreJob(Small, new WriteOptions()) { Filter = new(_prefix), Salvages = salvages };

        var running = job.RunAsync(new MemoryStream(truncated));

        var damage = salvages ? (await running).Damage : (await Assert.ThrowsAsync<BackupFileException>(() => running)).Message;
        Assert.StartsWith("The backup is truncated", damage, StringComparison.Ordinal);
        Assert.Equal(restoredCount, job.Report.Written);
        Assert.Equal(entries.Take(restoredCount).Select(TextOf), await ReadClusterAsync(Small, _prefix));
    }

    /// <summary>The record has what all three replicas of a key can accept while they cannot reach each other.</summary>
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Largest_record_is_restored_through_the_portal_and_backed_up_again()
    {
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={clusters.Large[1].Address}"]);
        await portal.WaitUntilReadyAsync();
        var client = Clusters.ClientOf(clusters.Large.Http, portal.Address);
        var entry = RecordSizeTests.LargestEntry(_prefix);
        using var again = new MemoryStream();

        var report = await RestoreAsync(client, await FileOfAsync([entry]), new WriteOptions());
        var backup = await new BackupJob(client, new() { Prefix = _prefix, Scope = ReadScope.AllReplicas }).RunAsync(again);

        Assert.Equal(new WriteReport { Written = 1 }, report);
        Assert.Empty(backup.OversizedKeys);
        Assert.True(TextOf(entry) == Assert.Single(await ReadFileAsync(again.ToArray())));
    }

    /// <summary>Never regenerate a kept file. When the format changes, add a file of the new release.</summary>
    [Fact]
    public async Task Backup_file_of_release_0_3_0_is_restored()
    {
        var path = Path.Combine(Programs.RepositoryRoot, "tests", "DaprDynamo.HostTests", "Backups", "0.3.0.backup");
        var file = await File.ReadAllBytesAsync(path);
        string[] lines =
        [
            """{"key":"kept/binary","value":"data:image/png;base64,iVBORw0K"}""",
            """{"key":"kept/expired","value":0,"expiresAt":"2026-12-26T19:40:00Z"}""",
            """{"key":"kept/expiring","value":null,"expiresAt":"2035-01-01T00:00:00.123Z"}""",
            """{"key":"kept/plain","value":{"price":1.50,"name":"\u00e9é"}}""",
            """{"key":"kept/siblings","siblings":[{"value":"a"},{"value":"b","expiresAt":"2035-01-01T00:00:00Z"}]}""",
            """{"key":"kept/ü \"😀\"\n","value":[]}""",
        ];
        var entries = lines.Select(line => EntryJson.Parse(Encoding.UTF8.GetBytes(line))).ToList();

        await RestoreAsync(Small, file, new WriteOptions());

        Assert.Equal(entries.Select(TextOf), await ReadFileAsync(file));
        Assert.Equal(WithoutExpired(entries), await ReadClusterAsync(Small, "kept/"));
    }

    /// <summary>The tool and three nodes of the released commit, 8ed23d1f, wrote the file. It has several blocks.</summary>
    [Fact]
    public async Task Backup_file_of_the_released_0_3_0_tool_is_restored()
    {
        var path = Path.Combine(Programs.RepositoryRoot, "tests", "DaprDynamo.HostTests", "Backups", "0.3.0-released.backup");
        var expiry = new DateTimeOffset(2035, 1, 1, 0, 0, 0, TimeSpan.Zero);
        Entry[] expected =
        [
            EntryOf("released/expiring", Value("null", expiry.AddMilliseconds(123))),
            .. Numbered("released/many/", count: 700, valueLength: 200),
            EntryOf("released/plain", Value("""{"price":1.50,"name":"\u00e9é"}""")),
            EntryOf("released/shop||ü \"😀\"\n", Value("\"data:image/png;base64,iVBORw0K\"")),
            EntryOf("released/siblings", Value("\"a\""), Value("\"b\"", expiry)),
        ];

        await RestoreAsync(Small, await File.ReadAllBytesAsync(path), new WriteOptions());

        Assert.Equal(WithoutExpired(expected), await ReadClusterAsync(Small, "released/"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Backup_without_a_node_fails_or_is_marked_and_succeeds_once_the_node_is_back()
    {
        var entries = Numbered(_prefix, 40);
        var strict = new SourceOptions { Prefix = _prefix, Scope = ReadScope.AllReplicas };
        using var degradedFile = new MemoryStream();
        using var completeFile = new MemoryStream();
        await clusters.Large.StopAsync("node-4");
        try
        {
            foreach (var entry in entries)
            {
                await Large.CreateAsync(entry.Key, entry.Values[0].Json);
            }

            var failure = await Assert.ThrowsAsync<DegradedClusterException>(
                () => new BackupJob(Large, strict with { RetryTimeout = TimeSpan.Zero }).RunAsync(Stream.Null));
            var degraded = await new BackupJob(Large, strict with { Scope = ReadScope.ReachableReplicas }).RunAsync(degradedFile);

            Assert.Matches(@"^node-4 could not be read\. \d+ writes have not reached every replica yet", failure.Message);
            Assert.Equal("node-4 could not be read.", degraded.Warnings[0]);
            Assert.Equal(entries.Select(TextOf), await ReadFileAsync(degradedFile.ToArray()));
        }
        finally
        {
            await clusters.Large.RestartAsync("node-4");
        }

        var complete = await new BackupJob(Large, strict with { RetryTimeout = TestTimeout.Max }).RunAsync(completeFile);

        Assert.Empty(complete.Warnings);
        Assert.Equal(entries.Select(TextOf), await ReadFileAsync(completeFile.ToArray()));
    }

    private static IEnumerable<string> WithoutExpired(IEnumerable<Entry> entries) => entries
        .Select(entry => entry with { Values = [.. entry.Values.Where(value => !(value.ExpiresAt < DateTimeOffset.UtcNow))] })
        .Where(entry => entry.Values.Count > 0)
        .Select(TextOf);

    private static async Task<WriteReport> RestoreAsync(DaprDynamoClient client, byte[] file, WriteOptions options) =>
        (await new RestoreJob(client, options) { KeepsExisting = true }.RunAsync(new MemoryStream(file))).Report;

    /// <summary>A cluster with more nodes than replicas, and a cluster of one node.</summary>
    public sealed class Clusters : IAsyncLifetime
    {
        private TestCluster _small = null!;

        internal TestCluster Large { get; private set; } = null!;

        internal DaprDynamoClient LargeClient => ClientOf(Large.Http, Large[1].Address);

        internal DaprDynamoClient SmallClient => ClientOf(_small.Http, _small[1].Address);

        public async ValueTask InitializeAsync()
        {
            Large = await TestCluster.StartAsync(4);
            _small = await TestCluster.StartAsync(1);

            // Wait until the nodes have learned the cluster time, because a write with an expiry needs it.
            await Poll.UntilAsync(
                () => Large.Nodes.Values.Append(_small[1]).All(node =>
                    node.Host.Services.GetRequiredService<RunningNode>().Node.ClusterTimeMs is not null),
                () => Large.Output(20));
        }

        public async ValueTask DisposeAsync()
        {
            await Large.DisposeAsync();
            await _small.DisposeAsync();
        }

        internal static DaprDynamoClient ClientOf(HttpClient http, Uri address) =>
            new(http, LongTimeouts.Client with { BaseAddress = address });
    }
}
