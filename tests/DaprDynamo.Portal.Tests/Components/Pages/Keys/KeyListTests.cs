using Bunit;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Keys;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

public sealed class KeyListTests : PortalTestContext
{
    private readonly FakeKeySet _keys = new("cart/1", "cart/2", "user/1");
    private readonly FakeWatchStreams _watches = new();

    public KeyListTests()
    {
        Nodes.Respond = request =>
            Task.FromResult(FakeWatchStreams.IsWatch(request) ? _watches.Respond(request) : _keys.Respond(request));
        Render<MudPopoverProvider>();
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task New_key_appears_with_its_expiry_and_an_expired_key_disappears()
    {
        var list = RenderLiveList();
        _keys.All.Add(FakeKeySet.Of("cart/15") with { ExpiresAt = new(2099, 1, 2, 3, 4, 5, TimeSpan.Zero) });

        await _watches.SendAsync(WatchEventNames.Created, "cart/15");

        list.WaitForAssertion(() => Assert.Equal(["cart/1", "cart/15", "cart/2", "user/1"], Names(list)));
        Assert.Contains("4 keys in total", list.Find(".status").TextContent, StringComparison.Ordinal);
        Assert.Equal("expires 2099-01-02", list.Find(".expiry").TextContent.Trim());
        _keys.All.RemoveAt(3);
        await _watches.SendAsync(WatchEventNames.Expired, "cart/15");
        list.WaitForAssertion(() => Assert.Equal(["cart/1", "cart/2", "user/1"], Names(list)));
    }

    [Fact]
    public void Search_in_a_large_cluster_continues_beyond_the_keys_that_start_with_its_text()
    {
        var stats = TestStats.Of(1) with { Store = new(1_000_000, 0, 0, 0) };
        Cluster.Update(cluster => cluster.With("node-1", node => node with { Stats = stats }));
        _keys.All.Add(FakeKeySet.Of("shop/user/2/wishlist"));

        var list = RenderList(new KeyQuery { Search = "user/*/wishlist" });

        list.WaitForAssertion(() => Assert.Equal(["shop/user/2/wishlist"], Names(list)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Descending_list_is_flat_by_default_and_shows_a_new_key_at_the_top()
    {
        var list = RenderList(new KeyQuery { IsReversed = true }, tree: null);
        list.WaitForElement(".live-state [data-tone=Good]");
        _keys.All.Add(FakeKeySet.Of("user/2"));

        await _watches.SendAsync(WatchEventNames.Created, "user/2");

        list.WaitForAssertion(() => Assert.Equal(["user/2", "user/1", "cart/2", "cart/1"], Names(list)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("art")]
    [Trait("Tier", "CI")]
    public void Expiry_that_was_extended_without_an_event_is_read_again_when_it_passes(string search)
    {
        _keys.All[0] = _keys.All[0] with { ExpiresAt = DateTimeOffset.UtcNow };
        _watches.RejectsWatches = true;
        var list = RenderList(new KeyQuery { Search = search });
        _keys.All[0] = _keys.All[0] with { ExpiresAt = new(2099, 1, 2, 3, 4, 5, TimeSpan.Zero) };
        list.WaitForAssertion(() => Assert.Contains("2099", list.Find(".expiry").TextContent, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "CI")]
    public async Task List_says_that_it_is_not_live_and_reloads_after_a_gap(bool isConnectionLost)
    {
        var list = RenderLiveList();
        _watches.RejectsWatches = true;

        await (isConnectionLost ? _watches.BreakAsync() : _watches.SendAsync(WatchEventNames.Gap, ""));

        list.WaitForAssertion(
            () => Assert.Contains("Too many watchers.", list.Find(".watch-notice").TextContent, StringComparison.Ordinal));
        _keys.All.RemoveAt(0);
        _watches.RejectsWatches = false;
        list.WaitForAssertion(() => Assert.Equal(["cart/2", "user/1"], Names(list)));
        Assert.Empty(list.FindAll(".watch-notice"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task List_is_not_live_until_the_reload_after_a_gap_has_read_its_keys()
    {
        var list = RenderLiveList();
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var respond = Nodes.Respond;
        Nodes.Respond = async request =>
        {
            await (FakeWatchStreams.IsWatch(request) ? Task.CompletedTask : gate.Task);
            return await respond(request);
        };

        await _watches.SendAsync(WatchEventNames.Gap, "");

        list.WaitForAssertion(() => Assert.Equal("Not live yet", list.Find(".live-state").TextContent.Trim()));
        gate.SetResult();
        list.WaitForElement(".live-state [data-tone=Good]");
    }

    [Fact]
    public void Long_keys_that_differ_only_in_the_middle_pin_their_differences()
    {
        var filler = new string('x', 100);
        string[] keys = [.. from first in "ab" from second in "123" select $"{filler}{first}{filler}{second}{filler}"];
        _keys.All.Clear();
        _keys.All.AddRange(keys.Select(key => FakeKeySet.Of(key)));

        var rows = RenderList(KeyQuery.All).FindAll("[data-row] .key-text");

        Assert.Equal(keys, rows.Select(row => row.TextContent));
        Assert.Equal(
            ["axxx 1xxx", "axxx 2xxx", "axxx 3xxx", "bxxx 1xxx", "bxxx 2xxx", "bxxx 3xxx"],
            rows.Select(row => string.Join(' ', row.QuerySelectorAll(".key-pinned").Select(part => part.TextContent))));
    }

    [Fact]
    public void List_says_only_that_it_is_loading_until_the_first_page_arrives()
    {
        var status = Render<ListingStatus>(
            parameters => parameters.Add(it => it.Listing, new ListedKeys()).Add(it => it.Watch, new WatchStatus(WatchState.Live)));
        Assert.Equal("Loading", status.Find(".status").TextContent.Trim());
    }

    [Fact]
    public void Tree_expands_the_folders_of_the_open_key()
    {
        var list = RenderList(KeyQuery.All, "/", "user/1");
        Assert.Equal(["cart/", "user/", "user/1"], Names(list));
        list.Click("[data-row='cart/']");
        list.WaitForAssertion(() => Assert.Equal(["cart/", "cart/1", "cart/2", "user/", "user/1"], Names(list)));
    }

    [Theory]
    [InlineData(null, "", null, "cart/ shop|| user/")]
    [InlineData(null, "", "shop||bob", "cart/ shop|| shop||bob user/")]
    [InlineData(null, "shop", null, "shop||bob")]
    [InlineData("||", "", null, "shop|| cart/1 cart/2 user/1")]
    [InlineData("none", "", null, "cart/1 cart/2 shop||bob user/1")]
    public void List_is_a_tree_unless_the_user_filters_or_chooses_the_list(string? tree, string prefix, string? selected, string rows)
    {
        _keys.All.Insert(2, FakeKeySet.Of("shop||bob"));

        var list = RenderList(new KeyQuery { Prefix = prefix }, tree, selected);

        list.WaitForAssertion(() => Assert.Equal(rows.Split(' '), Names(list)));
    }

    [Fact]
    public void Empty_filter_result_offers_to_show_all_keys()
    {
        var list = RenderList(new KeyQuery { ConflictsOnly = true }, waitForRows: false);
        list.WaitForAssertion(() => Assert.Contains("No keys have conflicts", list.Markup, StringComparison.Ordinal));
        Assert.Contains(list.FindAll("button"), button => button.TextContent.Trim() == "Show all keys");
    }

    [Fact]
    public void Failed_listing_can_be_retried()
    {
        Cluster.Update(_ => ClusterSnapshot.Empty);
        var list = RenderList(KeyQuery.All, waitForRows: false);
        list.WaitForAssertion(
            () => Assert.Contains("No node is reachable.", list.Find("[role=alert]").TextContent, StringComparison.Ordinal));
        Cluster.Update(_ => TestSnapshots.Of(3));
        list.Press("Try again");
        list.WaitForAssertion(() => Assert.Equal(3, Names(list).Count()));
    }

    private IRenderedComponent<KeyList> RenderLiveList()
    {
        var list = RenderList(KeyQuery.All);
        list.WaitForElement(".live-state [data-tone=Good]");
        return list;
    }

    private IRenderedComponent<KeyList> RenderList(
        KeyQuery query, string? tree = TreeChoice.FlatList, string? selected = null, bool waitForRows = true)
    {
        var list = Render<KeyList>(
            parameters => parameters.Add(it => it.Query, query).Add(it => it.Tree, tree).Add(it => it.Selected, selected));
        if (waitForRows)
        {
            list.WaitForElement("[data-row]");
        }

        return list;
    }

    private static IEnumerable<string?> Names(IRenderedComponent<KeyList> list) =>
        list.FindAll("[data-row]").Select(row => row.GetAttribute("data-row"));
}
