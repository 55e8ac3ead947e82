using DaprDynamo.Backup.Usage;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Components;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

/// <summary>Tests how a <see cref="KeyListing"/> follows changes.</summary>
public sealed class KeyRereadTests : IDisposable
{
    private static readonly KeyQuery Tree = new() { Delimiters = FolderDelimiters.Default };
    private static readonly string[] Characters = ["a", "0", "/", ":", "|", "||", "\0", "\uE000", "\U0010FFFF"];

    private readonly FakeKeySet _keys = new();
    private readonly FakeNodes _handler = new();
    private readonly LiveCluster _cluster = new();
    private readonly DaprDynamoAdminClient _nodes;
    private readonly KeyListing _listing;

    public KeyRereadTests()
    {
        _handler.Respond = request => Task.FromResult(_keys.Respond(request));
        _cluster.Update(_ => TestSnapshots.Of(3));
        _nodes = new DaprDynamoAdminClient(_handler, timeout: TestTimeout.Max);
        _listing = new KeyListing(new KeyPageReader(_nodes, _cluster), new ReplicaReader(_nodes, _cluster));
    }

    private IEnumerable<string> Names => _listing.Current.Keys.Select(key => key.Key);

    public void Dispose()
    {
        _listing.Dispose();
        _nodes.Dispose();
    }

    [Theory]
    [InlineData("", false, false)]
    [InlineData("a", false, true)]
    [InlineData("", true, false)]
    [InlineData("a/", true, false)]
    [InlineData("", false, false, true)]
    [InlineData("a", false, true, true)]
    public async Task Rereads_end_with_the_entries_of_a_new_listing(string prefix, bool isTree, bool isFiltered, bool isReversed = false)
    {
        var query = (isTree ? Tree : KeyQuery.All) with { Prefix = prefix, ConflictsOnly = isFiltered, IsReversed = isReversed };
        for (var seed = 0; seed < 25; seed++)
        {
            var random = new Random(seed);
            _keys.All.Clear();
            _keys.MaxScannedKeys = random.Next(2, 40);
            await _listing.StartAsync(query);
            for (var round = 0; round < 8; round++)
            {
                foreach (var _ in Enumerable.Range(0, random.Next(15)))
                {
                    Write(prefix + string.Concat(random.GetItems(Characters, random.Next(prefix.Length > 0 ? 0 : 1, 4))), random.Next(3));
                }

                await RereadAsync([.. Names.Where(_ => random.Next(3) == 0)]);
            }

            for (var round = 0; _listing.HasStaleRanges; round++)
            {
                Assert.True(round < 200, $"Seed {seed} makes no progress.");
                await _listing.RereadAsync(new HashSet<string>(), isThorough: true, CancellationToken.None);
            }

            var followed = _listing.Current.Keys;
            await _listing.ReloadAsync();
            Assert.Equal(_listing.Current.Keys, followed);
        }
    }

    [Fact]
    public async Task Hidden_change_is_read_only_when_its_row_becomes_visible()
    {
        await StartAsync(KeyQuery.All, "a", "b", "c", "d", "e");
        Write("e", siblings: 2);

        Assert.True(await RereadAsync("a", "b"));
        Assert.Single(_handler.Requests);

        Assert.True(await RereadAsync("d", "e"));
        Assert.Equal((2, false), (_listing.Current.Keys[^1].Siblings, _listing.HasStaleRanges));
    }

    [Fact]
    public async Task Thousands_of_changes_cost_one_small_request()
    {
        var names = Numbered("k", 3000);
        await StartAsync(KeyQuery.All, names);
        var requestCount = _handler.Requests.Count;
        _listing.Invalidate(names.ToDictionary(name => name, _ => true));

        Assert.True(await RereadAsync(names[1000..1060]));

        Assert.Contains("limit=6", Assert.Single(_handler.Requests.Skip(requestCount)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Filtered_list_rereads_around_a_change_instead_of_scanning_between_its_rows()
    {
        _keys.All.AddRange(Numbered("k", 3000).Select((name, index) => FakeKeySet.Of(name, index % 2999 == 0 ? 2 : 1)));
        await _listing.StartAsync(new KeyQuery { ConflictsOnly = true });
        var requestCount = _handler.Requests.Count;
        Write("k02999", siblings: 1);

        Assert.True(await RereadAsync([.. Names]));

        Assert.Equal(("k00000", requestCount + 1), (Assert.Single(Names), _handler.Requests.Count));
    }

    [Fact]
    public async Task Reread_of_a_long_range_is_bounded_and_continues_in_the_next_round()
    {
        var names = Numbered("k", 3000);
        await StartAsync(new KeyQuery { ConflictsOnly = true }, names);
        var requestCount = _handler.Requests.Count;
        Write(names[^1], siblings: 2);
        var allChanged = names.ToDictionary(name => name, _ => true);

        _listing.Invalidate(allChanged);
        Assert.False(await RereadAsync());
        Assert.Equal(requestCount + KeyListing.MaxPagesPerReread, _handler.Requests.Count);
        _listing.Invalidate(allChanged);
        await RereadAsync();

        Assert.Equal([names[^1]], Names);
    }

    [Fact]
    public async Task Write_in_a_listed_folder_causes_no_reread_but_its_last_delete_removes_it()
    {
        await StartAsync(Tree, "cart||1", "sku/1");

        Write("sku/1", siblings: 2);
        Assert.False(_listing.HasStaleRanges);

        Write("sku/1", siblings: 0);
        await RereadAsync([.. Names]);
        Assert.Equal(["cart||"], Names);
    }

    [Fact]
    public async Task Folder_remains_if_a_page_ends_among_its_deleted_keys()
    {
        await StartAsync(Tree, Numbered("a/", 50));
        _keys.MaxScannedKeys = 10;
        Array.ForEach(Numbered("a/", 49), name => Write(name, siblings: 0));

        await RereadAsync("a/");
        await RereadAsync("a/");

        Assert.Equal(("a/", false), (Assert.Single(Names), _listing.HasStaleRanges));
    }

    [Fact]
    public async Task Change_that_the_list_does_not_show_leaves_its_snapshot_unchanged()
    {
        await StartAsync(KeyQuery.All, "a");
        var before = _listing.Current;
        _keys.All[0] = _keys.All[0] with { ChangedAt = DateTimeOffset.MaxValue };
        _listing.Invalidate(new Dictionary<string, bool> { ["a"] = true });

        await RereadAsync("a");

        Assert.Same(before, _listing.Current);
    }

    [Fact]
    public async Task Delete_during_the_scan_of_its_page_is_not_lost()
    {
        _handler.Respond = request =>
        {
            var page = _keys.Respond(request);
            _handler.Respond = later => Task.FromResult(_keys.Respond(later));
            Write("a", siblings: 0);
            return Task.FromResult(page);
        };
        await StartAsync(KeyQuery.All, "a");

        await RereadAsync("a");

        Assert.Empty(Names);
    }

    [Fact]
    public async Task Late_reread_does_not_change_a_newer_list()
    {
        await StartAsync(KeyQuery.All, "a");
        Write("a", siblings: 2);
        var late = new TaskCompletionSource<HttpResponseMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        _handler.Respond = _ => late.Task;
        var reread = RereadAsync("a");
        _handler.Respond = request => Task.FromResult(_keys.Respond(request));
        await _listing.ReloadAsync();

        late.SetResult(FakeNodes.Json(new KeysResponse { Keys = [], MissingPartitions = [] }));
        await reread;

        Assert.Equal(["a"], Names);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Range_that_cannot_be_read_keeps_its_keys_and_stays_stale(bool doNodesRespond)
    {
        await StartAsync(KeyQuery.All, "a");
        Write("a", siblings: 2);
        _handler.Respond = _ => doNodesRespond
            ? Task.FromResult(FakeNodes.Json(new KeysResponse { Keys = [], MissingPartitions = [7] }))
            : throw new HttpRequestException("Gone.");

        Assert.False(await RereadAsync("a"));

        Assert.Equal(["a"], Names);
    }

    [Fact]
    public async Task Listing_pauses_when_new_keys_push_it_to_its_size_limit_and_can_be_resumed()
    {
        await StartAsync(KeyQuery.All, [.. Numbered("a", KeyListing.KeysLoadedBeforeAutoPause - 1), "z"]);
        var added = Numbered("b", 2000);
        _keys.All.AddRange(added.Select(name => FakeKeySet.Of(name)));
        _listing.Invalidate(added.ToDictionary(name => name, _ => true));

        await RereadAsync("z");

        Assert.Equal((ListingState.Paused, 11_000), (_listing.Current.State, _listing.Current.Keys.Count));
        await _listing.ResumeAsync();
        Assert.Equal((ListingState.Complete, 12_000), (_listing.Current.State, _listing.Current.Keys.Count));
    }

    private static string[] Numbered(string start, int count) => [.. Enumerable.Range(0, count).Select(number => $"{start}{number:D5}")];

    private Task StartAsync(KeyQuery query, params string[] names)
    {
        _keys.All.AddRange(names.Select(name => FakeKeySet.Of(name)));
        return _listing.StartAsync(query);
    }

    /// <summary>Changes a key and reports the event. Without siblings, the key becomes a tombstone.</summary>
    private void Write(string key, int siblings)
    {
        _keys.All.RemoveAll(listed => listed.Key == key);
        _keys.All.Add(FakeKeySet.Of(key, siblings));
        _listing.Invalidate(new Dictionary<string, bool> { [key] = siblings > 0 });
    }

    private Task<bool> RereadAsync(params string[] visible) =>
        _listing.RereadAsync(visible.ToHashSet(StringComparer.Ordinal), isThorough: false, CancellationToken.None);
}
