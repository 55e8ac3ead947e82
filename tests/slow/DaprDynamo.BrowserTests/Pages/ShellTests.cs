using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests what all pages share: the first load, theme, navigation and search.</summary>
[Collection(PortalFixture.Name)]
public sealed class ShellTests(PortalFixture portal)
{
    private const int MaxFirstLoadRequests = 15;

    /// <summary>The factor by which the browser's CPU is throttled to simulate a slow machine.</summary>
    private const int CpuThrottlingRate = 6;

    public static TheoryData<string, string> Pages => new()
    {
        { "/", "Overview" },
        { "/keys", "Keys" },
        { "/workflows", "Workflows" },
        { "/traces", "Traces" },
        { "/charts", "Metrics" },
        { "/cluster", "Cluster" },
        { "/events", "Events" },
        { "/api", "API" },
    };

    [Fact]
    public async Task First_page_load_makes_few_requests_and_all_to_the_portal()
    {
        Needs.Chromium();
        await using var tab = await portal.Browser.OpenAsync(portal.Portal.Address);
        var responses = new ConcurrentQueue<IResponse>();
        tab.Page.Response += (_, response) => responses.Enqueue(response);
        await tab.GoToAsync("/");

        var urls = string.Join('\n', responses.Select(response => response.Url));
        // Do not count connection checks. A page sends one only if the machine is too slow to open the circuit within two seconds.
        var loads = responses.Count(response => !response.Url.Contains("/connection-check", StringComparison.Ordinal));
        Assert.True(loads <= MaxFirstLoadRequests, urls);
        Assert.All(responses, response => Assert.StartsWith(portal.Portal.Address.ToString(), response.Url, StringComparison.Ordinal));
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Selected_theme_persists_and_applies_before_the_first_paint()
    {
        Needs.Chromium();
        await using var tab = await portal.Browser.OpenAsync(portal.Portal.Address, ColorScheme.Dark);

        // Record the theme at the moment the body is created, which is before the first paint.
        await tab.Page.AddInitScriptAsync("""
            new MutationObserver((_, observer) => {
                if (document.body) {
                    window.firstTheme = document.documentElement.dataset.theme;
                    observer.disconnect();
                }
            }).observe(document, { childList: true, subtree: true });
            """);
        await tab.GoToAsync("/");
        Assert.Equal("dark", await FirstThemeAsync(tab));

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Theme" }).ClickAsync();
        await tab.Page.GetByText("Light", new() { Exact = true }).ClickAsync();
        await Assertions.Expect(tab.Page.Locator("html")).ToHaveAttributeAsync("data-theme", "light");
        await tab.GoToAsync("/keys");
        Assert.Equal("light", await FirstThemeAsync(tab));
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Time_zone_is_named_and_can_be_switched_to_UTC()
    {
        Needs.Chromium();
        await using var tab = await portal.Browser.OpenAsync(portal.Portal.Address);
        var session = await tab.Page.Context.NewCDPSessionAsync(tab.Page);
        await session.SendAsync("Emulation.setTimezoneOverride", new() { ["timezoneId"] = "Asia/Kolkata" });
        await tab.GoToAsync("/cluster");

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Time zone: UTC+05:30" }).ClickAsync();
        await tab.Page.GetByText("Show times in UTC").ClickAsync();

        await Assertions.Expect(tab.Page.Locator("html")).ToHaveAttributeAsync("data-time-zone", "UTC");
        await tab.GoToAsync("/cluster");
        await Assertions.Expect(tab.Page.Locator(".zone-menu")).ToHaveTextAsync("UTC");
        await Assertions.Expect(tab.Page.Locator("time").First).ToHaveAttributeAsync("title", new Regex(@"UTC\+00:00$"));
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Search_opens_the_API_reference_from_the_keyboard()
    {
        await using var tab = await portal.OpenAsync("/events");
        await tab.Page.Keyboard.PressAsync("Control+k");
        await tab.Page.Keyboard.TypeAsync("API reference");
        await Assertions.Expect(tab.Page.Locator(".search-result").First).ToContainTextAsync("API reference");
        await tab.Page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(tab.Page.Locator("a.back")).ToBeVisibleAsync();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Live_pages_are_excluded_from_translation()
    {
        await using var tab = await portal.OpenAsync("/");
        Assert.False(await tab.Page.Locator(".health-chip").EvaluateAsync<bool>("element => element.translate"));
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Skip_link_comes_first_and_the_Tab_key_reaches_every_navigation_link()
    {
        await using var tab = await portal.OpenAsync("/events");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToBeFocusedAsync();
        await tab.Page.GetByText("Skip to content").FocusAsync();
        Assert.Equal(
            "Skip to content",
            await tab.Page.EvaluateAsync<string>(
                "() => document.querySelector('a[href], button, input, select, [tabindex=\"0\"]').textContent"));
        var navigation = tab.Page.GetByRole(AriaRole.Navigation, new() { Name = "Pages" });
        await navigation.GetByRole(AriaRole.Link, new() { Name = "Overview", Exact = true }).FocusAsync();
        foreach (var (_, title) in Pages.Skip(1).Select(page => page.Data))
        {
            await tab.Page.Keyboard.PressAsync("Tab");
            await Assertions.Expect(navigation.GetByRole(AriaRole.Link, new() { Name = title, Exact = true })).ToBeFocusedAsync();
        }
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Search_loses_no_keystroke_on_a_slow_machine()
    {
        Needs.Chromium();
        await using var tab = await portal.Browser.OpenAsync(portal.Portal.Address);
        var browser = await tab.Page.Context.NewCDPSessionAsync(tab.Page);
        await browser.SendAsync("Emulation.setCPUThrottlingRate", new() { ["rate"] = CpuThrottlingRate });

        // Type before the page is interactive, and possibly before the portal has discovered the nodes.
        await tab.Page.GotoAsync("/events", new() { WaitUntil = WaitUntilState.DOMContentLoaded });
        await SearchAsync("node-2");
        await Assertions.Expect(tab.Page.Locator("[role=option][href='cluster/node-2']")).ToHaveAttributeAsync("aria-selected", "true");
        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.ExpectUrlAsync("/cluster/node-2");

        // Press Enter without waiting for the search results.
        await SearchAsync("node-3");
        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.ExpectUrlAsync("/cluster/node-3");
        tab.AssertNoErrors();

        async Task SearchAsync(string text)
        {
            await tab.Page.Keyboard.PressAsync("Control+k");
            await tab.Page.Keyboard.TypeAsync(text);
        }
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Unknown_URL_shows_a_not_found_page_with_navigation()
    {
        Needs.Chromium();
        await using var tab = await portal.Browser.OpenAsync(portal.Portal.Address);
        var response = await tab.Page.GotoAsync("/there/is/nothing");
        Assert.Equal(404, response!.Status);
        var heading = await tab.Page.GetByRole(AriaRole.Heading, new() { Name = "Page not found" }).BoundingBoxAsync();
        var text = await tab.Page.GetByText("To find a key").BoundingBoxAsync();
        Assert.InRange(text!.Y - (heading!.Y + heading.Height), 0, 24);
        await tab.Page.GetByRole(AriaRole.Navigation).GetByRole(AriaRole.Link, new() { Name = "Traces" }).ClickAsync();
        await tab.ExpectUrlAsync("/traces");
    }

    private static Task<string> FirstThemeAsync(Tab tab) => tab.Page.EvaluateAsync<string>("() => window.firstTheme");
}
