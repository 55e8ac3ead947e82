using System.Globalization;
using System.Text;
using DaprDynamo.Client;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using KeyNamePageResponse = DaprDynamo.Contracts.PublicApi.KeyNamePageResponse;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>
/// Data that earlier releases stored is fully readable. <c>pack.sh</c> creates the data folders, from three nodes with two replicas of each
/// key.
/// </summary>
public sealed class ReleasedFolderTests
{
    // The prefix of the keys that exist only in the data folders of release 0.2.0 and later.
    private const string NewerKeys = "since-0.2.0/";

    // The prefix of the keys that release 0.8.0 and later have indexed by @.site, which is 0 for the even ones of seven.
    private const string IndexedKeys = "since-0.8.0/";

    private static readonly string[] Nodes = ["node-1", "node-2", "node-3"];

    /// <summary>The commits that were released, oldest first.</summary>
    public static TheoryData<string> Releases => ["80e1483", .. Release.All.Select(release => release.Commit)];

    /// <summary>The permanent settings with which <c>pack.sh</c> has created the clusters.</summary>
    internal static Dictionary<string, string?> Settings => new() { ["Dynamo:Partitions"] = "16", ["Dynamo:Replicas"] = "2" };

    private static int LargeKeyCountOf(string release) => Release.Since("0.3.0").Any(each => each.Commit == release) ? 6 : 0;

    private static int IndexedKeyCountOf(string release) => Release.Since("0.8.0").Any(each => each.Commit == release) ? 7 : 0;

    // The values of each key as JSON text. A deleted key has no values.
    private static Dictionary<string, string[]> ExpectedOf(string release) => new(
        Numbered("plain", 20)
            .Concat(Numbered("hinted", 20))
            .Concat(Numbered("deleted", 5).Select(pair => KeyValuePair.Create<string, string[]>(pair.Key, [])))
            .Concat(Enumerable.Range(0, LargeKeyCountOf(release))
                .Select(number => KeyValuePair.Create<string, string[]>($"large/{number}", [$"\"{number:D100000}\""])))
            .Concat(Enumerable.Range(0, IndexedKeyCountOf(release))
                .Select(number => KeyValuePair.Create<string, string[]>($"{IndexedKeys}{number}", [$$"""{"site":{{number % 2}}}"""])))
            .Append(new("siblings", ["\"one\"", "\"other\""])));

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Store_written_by_an_earlier_release_returns_all_records_and_hints(string release)
    {
        using var folder = new TempFolder();
        folder.Unpack(PathOf(release));
        var copies = new List<(string Key, string Values)>();
        var hints = 0;
        var receipts = 0;
        var registerKeys = new List<string>();
        var expiringKeys = new List<string>();
        foreach (var node in Nodes)
        {
            await using var store = await SqliteRecordStore.OpenAsync(
                new SqliteStoreOptions { Folder = Path.Combine(folder.Path, node) },
                new PartitionSpace(16),
                TimeProvider.System,
                NullLogger.Instance,
                CancellationToken.None);
            await Poll.UntilAsync(() => store.RebuildStatus is null, () => store.RebuildStatus!);
            var earlierCopyCount = copies.Count;
            for (var partition = 0; partition < 16; partition++)
            {
                var registers = await store.ReadRegistersAsync(partition, null, 100, CancellationToken.None);
                Assert.DoesNotContain(registers, pair => pair.Value == StoredRegister.Corrupt);
                registerKeys.AddRange(registers.Select(pair => pair.Key.ToString()));
                copies.AddRange(
                    (await store.ReadPageAsync(partition, null, 100, CancellationToken.None))
                        .Select(pair => Copy(pair.Key, pair.Value.Versions)));
            }

            var listed = (await store.ScanKeysAsync(new([.. Enumerable.Range(0, 16)], default, 500), CancellationToken.None)).Keys;
            Assert.Equal(
                copies.Skip(earlierCopyCount).Where(copy => copy.Values != "").Select(copy => copy.Key).Order(StringComparer.Ordinal),
                listed.Select(key => key.Key.ToString()));
            expiringKeys.AddRange(listed.Where(key => key.ExpiresAtMs > 0).Select(key => key.Key.ToString()));

            var storedHints = await store.ReadHintsAsync("node-3", 0, 100, CancellationToken.None);
            copies.AddRange(storedHints.Select(hint => Copy(hint.Key, hint.Record.Versions)));
            hints += storedHints.Count;
            receipts += (await store.Receipts.ReadPageAsync(default, ulong.MaxValue, 100, CancellationToken.None)).Count;
        }

        Assert.Equal(
            ExpectedOf(release).SelectMany(pair => Enumerable.Repeat((pair.Key, string.Join(',', pair.Value)), 2))
                .OrderBy(copy => copy.Key, StringComparer.Ordinal),
            copies.Where(copy => !copy.Key.StartsWith(NewerKeys, StringComparison.Ordinal))
                .OrderBy(copy => copy.Key, StringComparer.Ordinal));
        Assert.Equal(13, hints);
        var newerCopyCount = release is "80e1483" or "1b46091" ? 0 : 2;
        Assert.Equal(newerCopyCount, registerKeys.Count(key => key == NewerKeys + "conditional"));
        Assert.Equal(Enumerable.Repeat(NewerKeys + "expiring", newerCopyCount), expiringKeys);

        // Each large key has two replicas, and was written twice with an idempotency key.
        Assert.Equal(2 * LargeKeyCountOf(release), registerKeys.Count(key => key.StartsWith("large/", StringComparison.Ordinal)));
        Assert.Equal(4 * LargeKeyCountOf(release), receipts);

        static (string Key, string Values) Copy(Key key, DottedVersionVectorSet versions) =>
            (
                key.ToString(),
                string.Join(',', versions.Values.Select(value => Encoding.UTF8.GetString(value.Span)).Order(StringComparer.Ordinal)));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Current_nodes_serve_the_data_folders_of_an_earlier_release(string release)
    {
        await using var cluster = await TestCluster.OpenAsync(PathOf(release), Settings);

        await AssertDataIsServedAsync(release, cluster.Http, cluster[1].Address);
    }

    /// <summary>The release check also runs this test with the native node.</summary>
    [Theory]
    [MemberData(nameof(Releases))]
    [Trait("Tier", "Release")]
    public async Task Node_processes_serve_the_data_folders_of_an_earlier_release(string release)
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            InitialDataArchive = PathOf(release),
            MoreArguments = [.. Settings.Select(setting => $"--{setting.Key}={setting.Value}")],
        });

        await AssertDataIsServedAsync(release, cluster.Http, cluster.Nodes[0].Address);
    }

    private static async Task AssertDataIsServedAsync(string release, HttpClient http, Uri node)
    {
        var api = new KeyApi(http, node);
        foreach (var (key, values) in ExpectedOf(release))
        {
            var response = await api.GetAsync(key);
            if (values.Length == 0)
            {
                response.ShouldBe(404);
            }
            else
            {
                response.ShouldHaveValues(values);
            }
        }

        if (release is not ("80e1483" or "1b46091"))
        {
            (await api.GetAsync(NewerKeys + "expiring")).ShouldBe(404);
            var store = new DaprDynamoClient(http, LongTimeouts.Client with { BaseAddress = node });
            var stored = await store.GetAsync<string>(NewerKeys + "conditional", ReadConsistency.Strong);
            Assert.Equal("first", stored.Value);
            Assert.True((await store.TryReplaceAsync(NewerKeys + "conditional", "second", stored.ETag!)).Replaced);
        }

        if (IndexedKeyCountOf(release) > 0)
        {
            await AssertIndexIsUsedAsync(http, node);
        }

        var members = (await http.GetFromJsonAsync<MembersResponse>(new Uri(node, "/admin/members")))!.Members;
        Assert.Equal([("node-1", "east"), ("node-2", "west"), ("node-3", "north")], members.Select(member => (member.NodeId, member.Zone)));
        Assert.All(members, member => Assert.Equal(MemberState.Ready, member.State));
    }

    private static async Task AssertIndexIsUsedAsync(HttpClient http, Uri node)
    {
        var indexes = await http.GetFromJsonAsync<IndexesResponse>(new Uri(node, "/admin/indexes"));
        Assert.Equal([(IndexedKeys, "@.site")], indexes!.Indexes.Select(index => (index.Prefix, index.Path)));

        var page = await http.GetFromJsonAsync<KeyNamePageResponse>(new Uri(node, $"/v1?prefix={IndexedKeys}&filter=@.site==0"));
        Assert.True(page!.Indexed);
        Assert.Equal(["0", "2", "4", "6"], page.Keys.Select(key => key[IndexedKeys.Length..]));
    }

    private static string PathOf(string release) => Path.Combine(AppContext.BaseDirectory, "Releases", release + ".tar.gz");

    private static IEnumerable<KeyValuePair<string, string[]>> Numbered(string name, int count) => Enumerable.Range(0, count)
        .Select(number => KeyValuePair.Create<string, string[]>($"{name}/{number}", [number.ToString(CultureInfo.InvariantCulture)]));
}
