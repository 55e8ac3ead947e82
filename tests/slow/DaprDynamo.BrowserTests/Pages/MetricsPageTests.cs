using System.Globalization;
using DaprDynamo.SmokeTests;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

[Collection(PortalFixture.Name)]
public sealed class MetricsPageTests(PortalFixture portal)
{
    [Fact]
    public async Task Crosshair_spans_all_charts_and_a_click_opens_traces()
    {
        await portal.CreateAsync($"metrics-{Guid.NewGuid():n}", 1);
        await using var tab = await portal.OpenAsync("/charts");
        var requests = tab.Page.GetByRole(AriaRole.Slider, new() { Name = "Requests", Exact = true });
        await HoverUntilCrosshairShownAsync(tab, requests);
        Assert.All(await tab.Page.Locator(".pointed").AllTextContentsAsync(), value => Assert.NotEmpty(value));
        await Assertions.Expect(tab.Page.GetByText("· traces")).ToHaveCountAsync(1);

        await Assertions.Expect(tab.Page.Locator(".legend").First).ToContainTextAsync("create");
        await requests.FocusAsync();
        await tab.Page.Keyboard.PressAsync("End");
        await Assertions.Expect(requests)
            .ToHaveAttributeAsync("aria-valuetext", new System.Text.RegularExpressions.Regex(@"^\d\d:\d\d:\d\d: .*create "));

        await requests.ClickAsync(new() { Position = new() { X = 300, Y = 20 } });
        await tab.ExpectUrlAsync(@"/traces\?from=[0-9T%A:-]+Z&to=[0-9T%A:-]+Z");
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Time_range_selected_by_button_or_drag_is_stored_in_the_URL()
    {
        await portal.CreateAsync($"metrics-{Guid.NewGuid():n}", 1);
        await using var tab = await portal.OpenAsync("/charts?operation=create");
        await tab.ClickToUrlAsync(
            tab.Page.GetByRole(AriaRole.Button, new() { Name = "5 min", Exact = true }), @"/charts\?operation=create&range=5m");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Button, new() { Name = "5 min", Exact = true }))
            .ToHaveAttributeAsync("aria-pressed", "true");

        // Dragging across a chart zooms to the selected time range.
        var latency = tab.Page.GetByRole(AriaRole.Slider, new() { Name = "Latency" });
        await HoverUntilCrosshairShownAsync(tab, latency);
        var box = (await latency.BoundingBoxAsync())!;
        await tab.Page.Mouse.MoveAsync(box.X + (box.Width / 4), box.Y + 10);
        await tab.Page.Mouse.DownAsync();
        await tab.Page.Mouse.MoveAsync(box.X + (box.Width / 2), box.Y + 10);
        await tab.Page.Mouse.UpAsync();
        await tab.ExpectUrlAsync(@"/charts\?operation=create&from=[0-9T%A:-]+Z&to=[0-9T%A:-]+Z");
        await Assertions.Expect(tab.Page.GetByLabel("From")).ToBeVisibleAsync();

        await tab.Page.GoBackAsync();
        await tab.ExpectUrlAsync(@"/charts\?operation=create&range=5m");
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Keyboard_opens_the_failed_traces_of_a_point_in_the_browser_zone()
    {
        await using var tab = await portal.OpenAsync("/charts?node=node-1&operation=create");
        var session = await tab.Page.Context.NewCDPSessionAsync(tab.Page);
        await session.SendAsync("Emulation.setTimezoneOverride", new() { ["timezoneId"] = "Asia/Kolkata" });
        var errors = tab.Page.GetByRole(AriaRole.Slider, new() { Name = "Errors by status" });
        await HoverUntilCrosshairShownAsync(tab, errors);
        await tab.Page.Mouse.MoveAsync(0, 0);
        await errors.PressAsync("Home");
        var shown = await tab.Page.Locator("[data-pointed] .moment").EvaluateAsync<string[]>(
            "link => [link.textContent, new URL(link.href).searchParams.get('from'), link.closest('[data-lead]').dataset.lead]");
        var lead = TimeSpan.FromMilliseconds(long.Parse(shown[2], CultureInfo.InvariantCulture));
        Assert.True(lead > TimeSpan.Zero);
        var from = DateTimeOffset.Parse(shown[1], CultureInfo.InvariantCulture).ToOffset(TimeSpan.FromHours(5.5));
        Assert.StartsWith((from + lead).ToString("HH:mm:ss", CultureInfo.InvariantCulture), shown[0], StringComparison.Ordinal);

        await errors.PressAsync("Enter");
        await tab.ExpectUrlAsync(@"/traces\?source=node-1&operation=create&from=[0-9T%A:-]+Z&to=[0-9T%A:-]+Z&failures=1&counted=all");
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Hot_prefix_opens_its_keys()
    {
        await portal.CreateAsync($"metrics/{Guid.NewGuid():n}", 1);
        await using var tab = await portal.OpenAsync("/charts");
        await tab.ClickToUrlAsync(tab.Page.Locator(".who-and-what a[href^='keys?prefix=']").First, @"/keys\?prefix=.+");
        tab.AssertNoErrors();
    }

    /// <summary>
    /// Moves the pointer over a chart until the crosshair is shown, because the chart's script attaches shortly after the page loads.
    /// </summary>
    private static Task HoverUntilCrosshairShownAsync(Tab tab, ILocator chart)
    {
        var x = 300;
        return Poll.UntilAsync(
            async () =>
            {
                x = x == 300 ? 301 : 300;
                await chart.HoverAsync(new() { Position = new() { X = x, Y = 20 } });
                return await tab.Page.Locator(".crosshair").First.IsVisibleAsync();
            },
            () => "No crosshair is shown.");
    }
}
