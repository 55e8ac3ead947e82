using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests finding and opening a request on the traces page while new requests keep arriving.</summary>
[Collection(PortalFixture.Name)]
public sealed class TracesPageTests(PortalFixture portal)
{
    private const string OpenRow = ".trace-row[data-open]";

    [Fact]
    public async Task New_request_appears_and_opens_with_a_click()
    {
        await using var tab = await portal.OpenAsync("/traces");
        var key = $"traced-{Guid.NewGuid():N}";
        await portal.CreateAsync(key, 1);
        await tab.Page.GetByLabel("Key contains").FillAsync(key[^12..]);
        var row = tab.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = key[^12..] });
        await Assertions.Expect(row).ToContainTextAsync("Created");
        await tab.ExpectUrlAsync($@"/traces\?key={key[^12..]}");

        var box = (await row.BoundingBoxAsync())!;
        await row.ClickAsync(new() { Position = new() { X = box.Width - 8, Y = 8 } });
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Table, new() { Name = "response was ready" })).ToContainTextAsync("write to");
        await Assertions.Expect(tab.Page).ToHaveTitleAsync(new Regex(key));
        await Assertions.Expect(tab.Page.Locator(".pane h2")).ToBeFocusedAsync();
        await tab.Page.Keyboard.PressAsync("Escape");
        await Assertions.Expect(tab.Page.Locator(".pane")).Not.ToBeAttachedAsync();
        await Assertions.Expect(row.GetByRole(AriaRole.Link)).ToBeFocusedAsync();

        // The trace's URL can be shared: it opens the same request in another browser context.
        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Open as a page" }).ClickAsync();
        await tab.ExpectUrlAsync("/traces/[0-9a-f]{32}");
        await using var other = await portal.Browser.OpenAsync(portal.Portal.Address);
        await other.GoToAsync(new Uri(tab.Page.Url).AbsolutePath);
        await Assertions.Expect(other.Page.Locator(".request a")).ToHaveTextAsync(key);
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Batch_through_the_portal_is_one_trace_that_its_caller_filter_finds()
    {
        await using var tab = await portal.OpenAsync("/traces?caller=checkout-app");
        using var http = new HttpClient { BaseAddress = portal.Portal.Address };
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1");
        request.Headers.Add(RequestCaller.HeaderName, "checkout-app");
        request.Content = JsonContent.Create(new { operations = new[] { new { get = "first" }, new { get = "second" } } });
        using var response = await http.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);

        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "2 operations" }).ClickAsync();

        await Assertions.Expect(tab.Page.Locator(".trace-row .verb")).ToHaveTextAsync(["batch"]);
        await Assertions.Expect(tab.Page.Locator(".waterfall .key-text")).ToHaveTextAsync(["first", "second"]);
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Rejection_by_the_portal_is_found_by_the_trace_ID_that_the_client_got()
    {
        Needs.Chromium();
        using var http = new HttpClient { BaseAddress = portal.Portal.Address };
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/secret");
        request.Headers.Host = "other.example";
        using var response = await http.SendAsync(request);
        var problem = await response.Content.ReadFromJsonAsync<JsonElement>();

        await using var tab = await portal.OpenAsync($"/traces/{problem.GetProperty("traceId")}");

        await Assertions.Expect(tab.Page.Locator(".verdict")).ToContainTextAsync("the portal responded with 403 Forbidden");
        await Assertions.Expect(tab.Page.Locator(".trace .error")).ToContainTextAsync(problem.GetProperty("detail").GetString()!);
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Page_state_survives_a_dropped_connection()
    {
        Needs.Chromium();
        await using var tab = await portal.Browser.OpenAsync(portal.Portal.Address);
        var connections = new List<IWebSocketRoute>();
        await tab.Page.RouteWebSocketAsync("**/_blazor*", route =>
        {
            route.ConnectToServer();
            lock (connections)
            {
                connections.Add(route);
            }
        });
        await tab.GoToAsync("/traces");
        var before = $"before-{Guid.NewGuid():N}";
        await tab.Page.GetByLabel("Key contains").FillAsync(before[^12..]);
        await portal.CreateAsync(before, 1);
        await tab.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = before[^12..] }).HoverAsync();

        // Set a flag that a reload would clear. If it is still set later, the page has only reconnected.
        await tab.Page.EvaluateAsync("() => { window.isStillTheSame = true; }");
        await connections[^1].CloseAsync(new() { Code = 3001, Reason = "The cable was pulled." });
        await Poll.UntilAsync(() => connections.Count > 1, () => "The page does not reconnect.");

        await portal.CreateAsync($"after-{before}", 1);
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Button, new() { Name = "1 new" })).ToBeVisibleAsync();
        await Assertions.Expect(tab.Page.Locator("#components-reconnect-modal")).Not.ToBeVisibleAsync();
        await Assertions.Expect(tab.Page.GetByLabel("Key contains")).ToHaveValueAsync(before[^12..]);
        Assert.True(await tab.Page.EvaluateAsync<bool>("() => window.isStillTheSame === true"));
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Tapping_a_trace_row_opens_that_trace_even_while_new_traces_arrive()
    {
        Needs.Chromium();
        await using var busy = await BusyPortal.StartAsync(initialRequests: 100);
        busy.StartTraffic();
        await using var tab = await portal.Browser.OpenAsync(busy.Address, width: 390, height: 844);
        await tab.GoToAsync("/traces");
        for (var tap = 0; tap < 20; tap++)
        {
            var row = tab.Page.Locator(".trace-row").Nth(tap % 5);
            var box = (await row.BoundingBoxAsync())!;
            var targetHref = await row.GetByRole(AriaRole.Link).GetAttributeAsync("href");
            var seen = busy.Traces.LastId;
            await Poll.UntilAsync(
                () => busy.Traces.LastId > seen + 25, () => $"The simulated load has stopped. Last trace: {busy.Traces.LastId}");
            await tab.Page.Mouse.ClickAsync(box.X + (box.Width / 2), box.Y + (box.Height / 2));
            await tab.ExpectUrlAsync(Regex.Escape($"/{targetHref}"));
            await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Close" }).ClickAsync();
            await Assertions.Expect(tab.Page.Locator(OpenRow)).ToHaveCountAsync(0);
        }

        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Trace_list_under_load_keeps_focus_and_bounds_traffic_and_DOM_size()
    {
        Needs.Chromium();
        await using var busy = await BusyPortal.StartAsync(initialRequests: 6000);
        busy.StartTraffic();
        await using var tab = await portal.Browser.OpenAsync(busy.Address);
        var browser = await tab.Page.Context.NewCDPSessionAsync(tab.Page);
        await browser.SendAsync("Network.enable");
        long sizeBytes = 0;
        browser.Event("Network.webSocketFrameReceived").OnEvent += (_, frame) =>
        {
            var text = frame!.Value.GetProperty("response").GetProperty("payloadData").GetString()!;
            Interlocked.Add(ref sizeBytes, text.Length * 3L / 4);
        };
        await tab.GoToAsync("/traces");
        var newest = tab.Page.Locator(".trace-row a").First;
        var first = await newest.GetAttributeAsync("href");
        await Assertions.Expect(newest).Not.ToHaveAttributeAsync("href", first!);

        // Measure the WebSocket traffic for 500 requests, which is ten seconds of load.
        var sizeBefore = Interlocked.Read(ref sizeBytes);
        var before = busy.Traces.LastId;
        await Poll.UntilAsync(
            () => busy.Traces.LastId >= before + 500, () => $"The simulated load has stopped. Last trace: {busy.Traces.LastId}");
        Assert.InRange(Interlocked.Read(ref sizeBytes) - sizeBefore, 1000, 10 * 30 * 1024);
        await browser.SendAsync("HeapProfiler.collectGarbage");
        await browser.SendAsync("Performance.enable");
        var metrics = (await browser.SendAsync("Performance.getMetrics"))!.Value.GetProperty("metrics").EnumerateArray();
        Assert.InRange(
            metrics.Single(metric => metric.GetProperty("name").GetString() == "Nodes").GetProperty("value").GetDouble(), 100, 2000);

        await tab.Page.GetByRole(AriaRole.Heading, new() { Level = 1 }).FocusAsync();
        await tab.Page.EvaluateAsync(
            "() => { window.losses = 0; setInterval(() => { window.losses += document.activeElement === document.body ? 1 : 0; }, 5); }");
        for (var press = 0; press < 20; press++)
        {
            await tab.Page.Keyboard.PressAsync("Tab");
            var seen = busy.Traces.LastId;
            await Poll.UntilAsync(
                () => busy.Traces.LastId > seen + 15, () => $"The simulated load has stopped. Last trace: {busy.Traces.LastId}");
        }

        Assert.Equal(0, await tab.Page.EvaluateAsync<int>("() => window.losses"));
        Assert.True(await tab.Page.EvaluateAsync<bool>("() => document.activeElement.closest('.trace-row') !== null"));
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Sorted_long_list_scrolls_without_gaps()
    {
        Needs.Chromium();
        await using var busy = await BusyPortal.StartAsync(initialRequests: 6000);
        await using var tab = await portal.Browser.OpenAsync(busy.Address);
        await tab.GoToAsync("/traces");
        var durations = tab.Page.Locator(".trace-row .took");
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Duration" }).ClickAsync();
        await tab.ExpectUrlAsync("/traces\\?sort=slowest");
        await Assertions.Expect(durations.First).ToHaveTextAsync("1,000 ms");

        for (var percent = 5; percent <= 100; percent += 5)
        {
            await tab.Page.EvaluateAsync(ScrollScript, percent).WithTimeoutAsync(() => $"The list stays blank at {percent} %.");
        }

        await Assertions.Expect(durations.Last).ToHaveTextAsync("1 ms");

        await tab.Page.GetByRole(AriaRole.Navigation).GetByRole(AriaRole.Link, new() { Name = "Events" }).ClickAsync();
        await tab.ExpectUrlAsync("/events");
        await tab.Page.GoBackAsync();
        await Assertions.Expect(durations.First).ToHaveTextAsync("1,000 ms");
        await tab.Page.GoBackAsync();
        await tab.ExpectUrlAsync("/traces");
        await Assertions.Expect(durations.First).Not.ToHaveTextAsync("1,000 ms");
        tab.AssertNoErrors();
    }

    /// <summary>A script that jumps to a percentage of the list's height, and waits until the middle of the list shows a row.</summary>
    private const string ScrollScript = """
        async percent => {
            const list = document.querySelector(".rows");
            const box = list.getBoundingClientRect();
            list.scrollTop = list.scrollHeight * percent / 100;
            do {
                await new Promise(requestAnimationFrame);
            } while (!document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2)?.closest(".trace-row"));
        }
        """;
}
