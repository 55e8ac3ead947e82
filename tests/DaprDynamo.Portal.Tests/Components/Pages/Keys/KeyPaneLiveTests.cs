using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Bunit;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Keys;
using DaprDynamo.TestKit.Traces;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

/// <summary>Tests of the key pane while other clients write.</summary>
public sealed class KeyPaneLiveTests : KeyPaneTestContext
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Pane_shows_new_writes_without_a_reload()
    {
        var pane = RenderPane();
        await WriteAsAnotherClientAsync("\"theirs\"");
        WaitForText(pane, ".json", "theirs");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Hidden_tab_closes_its_watch_and_reads_the_key_again_when_it_returns()
    {
        var tab = Services.GetRequiredService<PageVisibility>();
        var pane = RenderPane();
        await Poll.UntilAsync(() => Watches.OpenPrefixes.Any(), () => "No watch is open.");
        await tab.ChangeAsync(isVisible: false);
        await Poll.UntilAsync(
            () => !Watches.OpenPrefixes.Any(),
            () => $"The hidden tab still has a watch. Prefixes: {string.Join(", ", Watches.OpenPrefixes)}");

        Values = "\"written during the sleep\"";
        await tab.ChangeAsync(isVisible: true);

        WaitForText(pane, ".json", "written during the sleep");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Pane_says_that_it_is_not_live_if_a_changed_key_cannot_be_read()
    {
        var pane = RenderPane();
        IsReadable = false;
        await WriteAsAnotherClientAsync("7");
        WaitForText(pane, ".watch-notice", "Not live. Too few replicas answered.");
    }

    [Theory]
    [InlineData(false, ".key-pane .error-state")]
    [InlineData(true, ".key-pane .watch-notice")]
    public void Page_of_a_key_shows_one_error_while_the_nodes_reject_watches(bool isReadable, string error)
    {
        IsReadable = isReadable;
        var respond = Nodes.Respond;
        Nodes.Respond = request => request switch
        {
            _ when FakeWatchStreams.IsWatch(request) =>
                Task.FromResult(FakeNodes.Json(new { detail = "Too few members." }, HttpStatusCode.ServiceUnavailable)),
            { RequestUri.AbsolutePath: "/admin/keys" } => Task.FromResult(new FakeKeySet("cart").Respond(request)),
            _ => respond(request),
        };
        NavigateTo("keys?key=cart");

        var page = Render<KeysPage>();

        page.WaitForAssertion(() =>
        {
            Assert.Equal(WatchState.Interrupted, page.FindComponent<ListingStatus>().Instance.Watch.State);
            Assert.Single(page.FindAll(error));
            Assert.Single(page.FindAll(".error-state, .watch-notice"));
            Assert.Single(page.FindAll(".live-state [data-tone=Warn]"));
        });
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Pane_replaces_its_notice_with_the_error_of_a_failed_refresh()
    {
        var pane = RenderPane();
        IsReadable = false;
        await WriteAsAnotherClientAsync("7");

        pane.Press("Refresh");

        pane.WaitForElement(".error-state");
        Assert.Empty(pane.FindAll(".watch-notice"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Review_holds_still_and_cannot_be_saved_when_another_client_writes()
    {
        var pane = RenderPane();
        pane.Press("Edit");
        pane.Change("textarea", "[3]");
        pane.Press("Review and save");
        var review = pane.WaitForElement(".diff").TextContent;

        await WriteAsAnotherClientAsync("7");

        WaitForText(pane, "[role=alert]", "wrote a newer value");
        Assert.Equal(review, pane.Find(".diff").TextContent);
        Assert.True(pane.FindButton("Save").HasAttribute("disabled"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Conflict_keeps_the_shown_values_and_picks_when_another_client_writes()
    {
        Values = "1,2";
        var pane = RenderPane();
        pane.Change(".option:nth-of-type(2) input", "on");

        await WriteAsAnotherClientAsync("1,2,3");

        WaitForText(pane, ".lead", "out of date");
        Assert.Equal(["Keep value 1", "Keep value 2"], pane.FindAll(".sibling button[disabled]").Select(keep => keep.TextContent.Trim()));
        Assert.Equal("2", pane.Find(".json").TextContent.Trim());
        pane.Press("Show current values");
        WaitForText(pane, ".siblings", "Keep value 3");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Typing_that_overlaps_a_newer_write_does_not_hide_the_warning()
    {
        var pane = RenderPane();
        pane.Press("Edit");
        pane.WaitForElement("textarea");
        var view = pane.FindComponent<KeyValue>().Instance;
        var renderedDraft = view.Draft!;
        await WriteAsAnotherClientAsync("7");
        WaitForText(pane, "[role=alert]", "wrote a newer value");

        // The editor raises this event if text arrives after the pane has read the write, but before it has rendered.
        await pane.InvokeAsync(() => view.OnDraft.InvokeAsync(renderedDraft with { Text = "[3]" }));

        Assert.True(pane.FindButton("Review and save").HasAttribute("disabled"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Save_that_overlaps_a_newer_write_uses_the_ETag_of_the_values_that_were_shown()
    {
        Values = "1,2";
        var pane = RenderPane();
        var view = pane.FindComponent<KeyValue>().Instance;
        var save = new SaveRequest(JsonElement.Parse("1"), view.State);
        Tag = "\"t2\"";
        await WriteAsAnotherClientAsync("1,2,3");
        WaitForText(pane, ".lead", "out of date");
        WriteResponse.SetResult(ValueResponse(HttpStatusCode.PreconditionFailed));

        await pane.InvokeAsync(() => view.OnSave.InvokeAsync(save));

        Assert.Equal("""PUT "t1" {"value":1}""", LastWrite);
    }

    [Fact]
    public async Task Save_that_loses_to_a_write_of_the_same_value_says_that_it_failed()
    {
        var snackbars = Render<MudSnackbarProvider>();
        var pane = RenderPane();
        Save(pane, "[2]");
        await Poll.UntilAsync(() => LastWrite.Length > 0, () => $"Nothing was written. Requests: {string.Join(", ", Nodes.Requests)}");
        Tag = "\"t2\"";

        WriteResponse.SetResult(ValueResponse(HttpStatusCode.PreconditionFailed));

        snackbars.WaitForAssertion(() => Assert.Contains("Not saved", snackbars.Markup, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Review_says_that_the_expiry_is_lost_if_the_value_expires_during_the_edit()
    {
        ExpiresAt = DateTimeOffset.UtcNow.AddHours(1);
        var pane = RenderPane();
        pane.Press("Edit");
        pane.Change("textarea", "[3]");
        pane.Press("Review and save");
        WaitForText(pane, ".expiry-review", "unchanged");

        ExpiresAt = null;
        await WriteAsAnotherClientAsync("");

        WaitForText(pane, "[role=alert]", "with no expiry");
        WaitForText(pane, ".expiry-review", "will never expire");
    }

    [Fact]
    public void Pane_does_not_wait_for_the_copy_of_an_unreachable_node()
    {
        Cluster.Update(cluster => cluster with
        {
            Nodes = cluster.Nodes.SetItem("node-3", cluster.Nodes["node-3"] with { Feed = FeedState.Lost }),
        });
        var respond = Nodes.Respond;
        var askedNodes = new ConcurrentBag<string>();
        Nodes.Respond = request =>
        {
            if (request.RequestUri!.AbsolutePath == "/admin/replica")
            {
                askedNodes.Add(request.RequestUri.Host);
            }

            return respond(request);
        };

        RenderPane();

        Assert.Equal(["node-1", "node-2"], askedNodes.Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public void History_lists_the_keys_row_of_a_batch_and_says_that_it_is_sampled()
    {
        var rows = new[] { TestRequests.Put(1) with { Key = "other" }, TestRequests.Put(2) with { Key = "cart" } };
        Traces.Add("node-1", [TestRequests.Put(3) with { Key = "", Rows = rows }]);
        var history = Render<KeyHistory>(parameters => parameters.Add(it => it.Key, "cart"));
        Assert.Contains("put in a batch", Assert.Single(history.FindAll("tbody tr")).TextContent, StringComparison.Ordinal);
        Assert.Contains("sampled", history.Find(".head").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void History_shows_the_duration_of_the_whole_request_as_the_traces_do()
    {
        Traces.Add("node-1", [TestRequests.Put(1) with { Key = "cart", DurationMs = 3720, HttpDurationMs = 5442 }]);

        var history = Render<KeyHistory>(parameters => parameters.Add(it => it.Key, "cart"));

        Assert.Equal("5,442 ms", history.FindAll("td.numeric")[^1].TextContent.Trim());
    }

    [Fact]
    public void History_shows_the_duration_of_a_row_beside_that_of_its_batch()
    {
        var row = TestRequests.Put(1) with { Key = "cart", DurationMs = 12 };
        Traces.Add("node-1", [TestRequests.Put(2) with { Key = "", DurationMs = 40, Rows = [row] }]);

        var history = Render<KeyHistory>(parameters => parameters.Add(it => it.Key, "cart"));

        Assert.Equal("12 ms of 40 ms", history.FindAll("td.numeric")[^1].TextContent.Trim());
    }

    private static void WaitForText(IRenderedComponent<KeyPane> pane, string selector, string text) =>
        pane.WaitForAssertion(() => Assert.Contains(text, pane.Find(selector).TextContent, StringComparison.Ordinal));
}
