using Bunit;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Tests.Keys;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

public sealed class KeyTreeTests : PortalTestContext
{
    private readonly FakeKeySet _keys = new("cart||bob", "shop||Order||1||state", "shop||Order||2||state", "shop||settings");
    private readonly FakeWatchStreams _watches = new();

    public KeyTreeTests()
    {
        Nodes.Respond = request =>
            Task.FromResult(FakeWatchStreams.IsWatch(request) ? _watches.Respond(request) : _keys.Respond(request));
        Render<MudPopoverProvider>();
    }

    [Fact]
    public void Large_application_does_not_hide_the_others()
    {
        _keys.All.AddRange(Enumerable.Range(0, 10_500).Select(number => FakeKeySet.Of($"cart||{number}")));

        var list = RenderLiveTree();

        Assert.Equal(["cart||", "shop||"], Names(list));
        Assert.InRange(Nodes.Requests.Count, 2, 10);
    }

    [Fact]
    public void Actor_types_and_actors_are_folders()
    {
        var list = RenderLiveTree();

        foreach (var folder in new[] { "shop||", "shop||Order||", "shop||Order||2||" })
        {
            list.Click($"button[data-row='{folder}']");
        }

        AssertRows(list, "cart|| shop|| shop||Order|| shop||Order||1|| shop||Order||2|| shop||Order||2||state shop||settings");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Closed_folder_appears_with_its_first_key_and_disappears_with_its_last()
    {
        var list = RenderLiveTree();

        _keys.All.Add(FakeKeySet.Of("mail||1"));
        await _watches.SendAsync(WatchEventNames.Created, "mail||1");
        AssertRows(list, "cart|| mail|| shop||");

        await DeleteAsync("shop||settings");
        await DeleteAsync("cart||bob");
        AssertRows(list, "mail|| shop||");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Open_folder_follows_its_keys()
    {
        var list = RenderLiveTree(selected: "cart||bob");

        _keys.All.Add(FakeKeySet.Of("cart||ann"));
        await _watches.SendAsync(WatchEventNames.Created, "cart||ann");
        await DeleteAsync("cart||bob");

        AssertRows(list, "cart|| cart||ann shop||");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Folder_counts_the_keys_of_its_subfolders_whether_it_is_closed_or_open()
    {
        var list = RenderLiveTree();
        AssertCounts(list, "1 key", "3 keys");

        list.Click("button[data-row='shop||']");

        AssertCounts(list, "1 key", "3 keys", "2 keys");
    }

    [Fact]
    public void Large_folder_shows_the_limit_of_the_count_until_it_is_listed()
    {
        _keys.All.AddRange(Enumerable.Range(0, 1_200).Select(number => FakeKeySet.Of($"shop||{number}")));
        _keys.All.RemoveAll(listed => listed.Key.StartsWith("shop||Order", StringComparison.Ordinal));
        var list = RenderLiveTree();
        AssertCounts(list, "1 key", "1,000+ keys");

        list.Click("button[data-row='shop||']");

        AssertCounts(list, "1 key", "1,201 keys");
    }

    [Fact]
    public void Folder_of_a_filtered_tree_says_that_it_counts_matches()
    {
        var list = Render<KeyList>(parameters => parameters
            .Add(it => it.Query, new KeyQuery { Search = "state" }).Add(it => it.Tree, TreeChoice.DefaultTree));

        AssertCounts(list, "2 found");
    }

    private static void AssertCounts(IRenderedComponent<KeyList> list, params string[] counts) => list.WaitForAssertion(
        () => Assert.Equal(counts, list.FindAll("tr:has(.folder) td.numeric").Select(cell => cell.TextContent.Trim())));

    private Task DeleteAsync(string key)
    {
        _keys.All.RemoveAll(listed => listed.Key == key);
        return _watches.SendAsync(WatchEventNames.Deleted, key);
    }

    private IRenderedComponent<KeyList> RenderLiveTree(string? selected = null)
    {
        var list = Render<KeyList>(parameters => parameters.Add(it => it.Query, KeyQuery.All).Add(it => it.Selected, selected));
        list.WaitForElement(".live-state [data-tone=Good]");
        return list;
    }

    private static void AssertRows(IRenderedComponent<KeyList> list, string rows) =>
        list.WaitForAssertion(() => Assert.Equal(rows.Split(' '), Names(list)));

    private static IEnumerable<string?> Names(IRenderedComponent<KeyList> list) =>
        list.FindAll("[data-row]").Select(row => row.GetAttribute("data-row"));
}
