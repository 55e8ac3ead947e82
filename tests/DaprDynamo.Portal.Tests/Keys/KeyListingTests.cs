using System.Web;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Components;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class KeyListingTests : IDisposable
{
    private readonly FakeKeySet _keys = new(
        [.. Enumerable.Range(1000, 1200).Select(number => $"cart/{number}"), "inventory/sku-3", "sku/1"]);
    private readonly FakeNodes _handler = new();
    private readonly LiveCluster _cluster = new();
    private readonly DaprDynamoAdminClient _nodes;
    private readonly KeyListing _listing;

    public KeyListingTests()
    {
        _handler.Respond = request => Task.FromResult(_keys.Respond(request));
        _cluster.Update(_ => TestSnapshots.Of(3));
        _nodes = new DaprDynamoAdminClient(_handler, timeout: TestTimeout.Max);
        _listing = new KeyListing(new KeyPageReader(_nodes, _cluster), new ReplicaReader(_nodes, _cluster));
    }

    public void Dispose()
    {
        _listing.Dispose();
        _nodes.Dispose();
    }

    [Fact]
    public async Task All_keys_are_listed_in_pages()
    {
        await _listing.StartAsync(KeyQuery.All);
        Assert.Equal(_keys.All.Select(key => key.Key), Names);
        Assert.Equal((ListingState.Complete, 1202), (_listing.Current.State, _listing.Current.ScannedCount));
        Assert.Equal(3, _handler.Requests.Count);
    }

    [Theory]
    [InlineData("")]
    [InlineData("sku")]
    public async Task Reversing_a_listing_shows_the_same_keys_in_descending_order(string search)
    {
        await _listing.StartAsync(new KeyQuery { Search = search });
        var ascending = Names.ToList();

        await _listing.StartAsync(new KeyQuery { Search = search, IsReversed = true });

        Assert.Equal(ascending.AsEnumerable().Reverse(), Names);
    }

    [Fact]
    public async Task Search_finds_prefix_matches_first()
    {
        var scan = new TaskCompletionSource<HttpResponseMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        _handler.Respond = request => request.RequestUri!.Query.Contains("prefix=sku", StringComparison.Ordinal)
            ? Task.FromResult(_keys.Respond(request))
            : scan.Task;
        var listed = _listing.StartAsync(new KeyQuery { Search = "sku" });
        await Poll.UntilAsync(() => _listing.Current.Keys.Count > 0, () => $"Nothing was found. {_listing.Current}");
        Assert.Equal(["sku/1"], Names);
        _handler.Respond = request => Task.FromResult(_keys.Respond(request));
        scan.SetResult(_keys.Respond(new HttpRequestMessage(HttpMethod.Get, "http://node-1/admin/keys?prefix=&after=&limit=500")));
        await listed;
        Assert.Equal(["inventory/sku-3", "sku/1"], Names);
    }

    [Theory]
    [InlineData("demo/user/*", "demo/user/* demo/user/1 old/demo/user/2")]
    [InlineData("DEMO*1", "demo/cart/1 demo/user/1")]
    [InlineData("user**demo", "")]
    [InlineData("user*er", "")]
    [InlineData("a*b", "2a*b3 a.b")]
    [InlineData(@"\*", "2a*b3 demo/user/*")]
    [InlineData("a.*", "a.b")]
    public async Task Asterisk_in_a_search_matches_any_text_unless_it_is_escaped(string text, string expected)
    {
        var keys = new FakeKeySet("2a*b3", "a.b", "demo/cart/1", "demo/user/*", "demo/user/1", "old/demo/user/2");
        _handler.Respond = request => Task.FromResult(keys.Respond(request));
        await _listing.StartAsync(new KeyQuery { Search = text });
        Assert.Equal(expected, string.Join(' ', Names));
    }

    [Fact]
    public async Task ConflictsOnly_filter_lists_only_keys_with_siblings()
    {
        _keys.All[7] = FakeKeySet.Of("cart/1007", siblings: 2);
        await _listing.StartAsync(new KeyQuery { ConflictsOnly = true });
        Assert.Equal(["cart/1007"], Names);
    }

    [Fact]
    public async Task Filter_lists_only_keys_with_differing_replicas()
    {
        // Count the replica lookups, to simulate a write to "cart/1009" that is still in flight: its replicas differ only in the first
        // comparison.
        var reads = 0;
        _handler.Respond = request =>
        {
            if (request.RequestUri!.AbsolutePath != "/admin/replica")
            {
                return Task.FromResult(_keys.Respond(request));
            }

            var nodeId = request.RequestUri.Host;
            var digest = HttpUtility.ParseQueryString(request.RequestUri.Query)["key"] switch
            {
                "cart/1007" => nodeId == "node-3" ? "older" : "newer",
                "cart/1008" => nodeId == "node-3" ? null : "newer",
                "cart/1009" => Interlocked.Increment(ref reads) == 1 ? "older" : "newer",
                _ => "same",
            };
            return Task.FromResult(CreateReplicaResponse(nodeId, digest));
        };
        await _listing.StartAsync(new KeyQuery { Prefix = "cart/100", DivergentReplicasOnly = true });
        Assert.Equal(["cart/1007", "cart/1008"], Names);
        Assert.Equal((ListingState.Complete, 10), (_listing.Current.State, _listing.Current.ScannedCount));
    }

    [Fact]
    public async Task Late_response_does_not_replace_a_newer_list()
    {
        var late = new TaskCompletionSource<HttpResponseMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        _handler.Respond = _ => late.Task;
        var first = _listing.StartAsync(new KeyQuery { Prefix = "cart/" });
        _handler.Respond = request => Task.FromResult(_keys.Respond(request));
        await _listing.StartAsync(new KeyQuery { Prefix = "sku/" });
        late.SetResult(_keys.Respond(new HttpRequestMessage(HttpMethod.Get, "http://node-1/admin/keys?prefix=cart/&after=&limit=5")));
        await first;
        Assert.Equal(["sku/1"], Names);
        Assert.Equal(ListingState.Complete, _listing.Current.State);
    }

    [Fact]
    public async Task Listing_skips_dead_nodes_and_can_be_resumed()
    {
        _handler.Respond = request => request.RequestUri!.Host == "node-1"
            ? throw new HttpRequestException("Gone.")
            : Task.FromResult(_keys.Respond(request));
        await _listing.StartAsync(new KeyQuery { Prefix = "sku/" });
        Assert.Equal(["sku/1"], Names);
        _cluster.Update(_ => ClusterSnapshot.Empty);
        await _listing.StartAsync(KeyQuery.All);
        Assert.Equal((ListingState.Failed, "No node is reachable."), (_listing.Current.State, _listing.Current.Error));
        _cluster.Update(_ => TestSnapshots.Of(3));
        await _listing.ResumeAsync();
        Assert.Equal((ListingState.Complete, 1202), (_listing.Current.State, _listing.Current.Keys.Count));
    }

    [Fact]
    public async Task Stopped_listing_resumes_where_it_was()
    {
        var page = 0;
        _handler.Respond = request =>
        {
            page++;
            if (page == 2)
            {
                _listing.Stop();
            }

            return Task.FromResult(_keys.Respond(request));
        };
        await _listing.StartAsync(KeyQuery.All);
        Assert.Equal((ListingState.Paused, 500), (_listing.Current.State, _listing.Current.Keys.Count));
        await _listing.ResumeAsync();
        Assert.Equal((ListingState.Complete, 1202), (_listing.Current.State, _listing.Current.Keys.Count));
        Assert.Equal(4, page);
    }

    [Fact]
    public async Task Reload_of_a_stopped_listing_reads_only_the_loaded_range_again()
    {
        using var stopAfterOnePage = _listing.Subscribe(() =>
        {
            if (_handler.Requests.Count == 1)
            {
                _listing.Stop();
            }
        });
        await _listing.StartAsync(KeyQuery.All);
        stopAfterOnePage.Dispose();
        _keys.All.RemoveAt(0);

        await _listing.ReloadAsync();

        Assert.Equal((ListingState.Paused, "cart/1001", 2), (_listing.Current.State, Names.First(), _handler.Requests.Count));
    }

    private IEnumerable<string> Names => _listing.Current.Keys.Select(key => key.Key);

    /// <summary>Builds a node's response for its replica of a key. A null digest means that the node has no record of the key.</summary>
    private static HttpResponseMessage CreateReplicaResponse(string nodeId, string? digest) => FakeNodes.Json(new ReplicaResponse
    {
        NodeId = nodeId,
        IsReplica = true,
        Record = digest is null ? null : new([], [], "", digest, DateTimeOffset.UnixEpoch),
        Hints = new Dictionary<string, ReplicaRecordResponse>(),
    });
}
