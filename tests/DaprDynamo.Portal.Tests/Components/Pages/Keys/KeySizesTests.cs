using System.Net;
using System.Web;
using Bunit;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Keys;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

public sealed class KeySizesTests : PortalTestContext
{
    private readonly FakeKeySet _keys = new("cart||ann", "cart||bob", "media/a/1", "media/b", "visits");
    private readonly FakeWatchStreams _watches = new();

    // Replaces the response to every page of sizes but the first; null to respond normally.
    private volatile Func<Task<HttpResponseMessage>>? _respondToLaterPages;

    public KeySizesTests()
    {
        _keys.All[2] = _keys.All[2] with { SizeBytes = 2048 };
        _keys.MaxScannedKeys = 3;
        Nodes.Respond = request => HttpUtility.ParseQueryString(request.RequestUri!.Query) switch
        {
            var query when query["sizes"] is null =>
                Task.FromResult(FakeWatchStreams.IsWatch(request) ? _watches.Respond(request) : _keys.Respond(request)),
            var query when query["after"] is not null && _respondToLaterPages is { } respond => respond(),
            _ => Task.FromResult(_keys.RespondWithSizes(request)),
        };
        Render<MudPopoverProvider>();
    }

    [Fact]
    public void Portal_of_a_team_measures_only_the_prefixes_that_it_may_read()
    {
        Cluster.Update(cluster => cluster with { Scope = KeyScope.Of(["cart||", "media/b"]) });

        AssertRows(Open("keys?sizes=1"), ".largest-folders", "cart|| 2 20 B 67 %", "media/ 1 10 B 33 %");
    }

    [Fact]
    public void Tree_and_sizes_find_the_folders_that_end_at_colons()
    {
        _keys.All.Clear();
        _keys.All.AddRange("log/11:20 user:1:cart user:1:profile user:2:profile".Split(' ').Select(key => FakeKeySet.Of(key)));

        var page = Open("keys?sizes=1");

        AssertRows(page, ".largest-folders", "user: 3 30 B 75 %", "log/ 1 10 B 25 %");
        page.Click("button[data-row='log/']");
        page.Click("button[data-row='user:']");
        AssertRows(page, ".key-list", "log/ 1 10 B", "11:20 10 B", "user: 3 30 B", "1: 2 20 B", "2: 1 10 B");
    }

    [Fact]
    public void Folders_show_their_keys_and_bytes_only_on_request()
    {
        var page = Open("keys");
        page.WaitForElement("[data-row='media/']");
        Assert.DoesNotContain(Nodes.Requests, request => request.Contains("sizes", StringComparison.Ordinal));

        page.Press("Sizes");

        AssertRows(page, ".key-list", "cart|| 2 20 B", "media/ 2 2 KiB", "visits 10 B");
        AssertRows(page, ".largest-folders", "media/ 2 2 KiB 99 %", "cart|| 2 20 B <1 %", "Other keys 1 10 B <1 %");
        Assert.Equal("media/a/1", page.Find(".largest-keys a").TextContent);
        page.Click("button[data-row='media/']");
        AssertRows(page, ".key-list", "cart|| 2 20 B", "media/ 2 2 KiB", "a/ 1 2 KiB", "b 10 B", "visits 10 B");
    }

    [Fact]
    public void Prefix_limits_the_measurement_and_is_the_top_of_the_tree()
    {
        var page = Open("keys?sizes=1&prefix=media/");

        AssertRows(page, ".key-list", "a/ 1 2 KiB", "b 10 B");
        AssertStatus(page, "2 KiB in 2 keys");
    }

    [Fact]
    public void Cancelled_measurement_is_marked_incomplete_and_can_be_continued()
    {
        _respondToLaterPages = () => new TaskCompletionSource<HttpResponseMessage>().Task;
        var page = Open("keys?sizes=1");
        AssertStatus(page, "Measuring: 2 KiB in 3 keys so far");

        page.Press("Cancel");

        AssertStatus(page, "Incomplete: 2 KiB in 3 keys");
        AssertRows(page, ".key-list", "cart|| 2 20 B", "media/ 1+ 2 KiB+", "visits 10 B");
        _respondToLaterPages = null;
        page.Press("Continue measuring");
        AssertStatus(page, "2 KiB in 5 keys");
    }

    [Fact]
    public void Failed_measurement_shows_the_reason_and_can_be_retried()
    {
        var problem = new { type = ProblemTypes.MissingRight, detail = "The right is missing." };
        _respondToLaterPages = () => Task.FromResult(FakeNodes.Json(problem, HttpStatusCode.Forbidden));
        var page = Open("keys?sizes=1");
        Assert.Contains(problem.detail, page.WaitForElement(".error-state").TextContent, StringComparison.Ordinal);

        _respondToLaterPages = null;
        page.Press("Try again");

        AssertStatus(page, "2 KiB in 5 keys");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Folder_without_a_size_links_to_its_own_measurement()
    {
        var page = Open("keys?sizes=1");
        AssertStatus(page, "2 KiB in 5 keys");

        _keys.All.Add(FakeKeySet.Of("mail/1"));
        await _watches.SendAsync(WatchEventNames.Created, "mail/1");

        Assert.EndsWith("keys?sizes=1&prefix=mail%2F", page.WaitForElement("td.numeric a").GetAttribute("href"), StringComparison.Ordinal);
    }

    private static void AssertStatus(IRenderedComponent<KeysPage> page, string text) =>
        page.WaitForAssertion(() => Assert.Equal(text, page.Find(".usage-status [role=status]").TextContent));

    private static void AssertRows(IRenderedComponent<KeysPage> page, string table, params string[] rows) => page.WaitForAssertion(
        () => Assert.Equal(
            rows,
            page.FindAll($"{table} tbody tr")
                .Select(row => string.Join(' ', row.Children.Select(cell => cell.TextContent.Trim()).Where(text => text.Length > 0)))
                .Where(row => row.Length > 0)));

    private IRenderedComponent<KeysPage> Open(string url)
    {
        NavigateTo(url);
        return Render<KeysPage>();
    }
}
