using DaprDynamo.SmokeTests;
using Deque.AxeCore.Commons;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests that text which lies over other content is readable in both themes.</summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class OverlayTextTests(PortalFixture portal)
{
    private static readonly ColorScheme[] Themes = [ColorScheme.Light, ColorScheme.Dark];

    [Fact]
    public async Task Bar_for_a_lost_connection_has_enough_contrast()
    {
        await using var tab = await portal.OpenAsync("/events");
        var bar = tab.Page.Locator("#components-reconnect-modal");

        // Blazor's script sets this class while the circuit is disconnected.
        await bar.EvaluateAsync("bar => bar.classList.add('components-reconnect-show')");
        foreach (var theme in Themes)
        {
            await SelectThemeAsync(tab, theme);
            var result = await bar.RunAxe(new AxeRunOptions { RunOnly = new() { Type = "rule", Values = ["color-contrast"] } });
            Assert.Empty(result.Violations);
            Assert.Single(result.Passes);
        }
    }

    [Fact]
    public async Task Text_of_an_empty_chart_hides_the_hatching_behind_it()
    {
        await using var tab = await portal.OpenAsync("/charts?operation=unused");
        var chart = tab.Page.Locator(".line-chart").First;
        foreach (var theme in Themes)
        {
            await SelectThemeAsync(tab, theme);
            var cardColor = await chart.EvaluateAsync<string>("chart => getComputedStyle(chart).backgroundColor");
            await Assertions.Expect(chart.GetByText("in this time range")).ToHaveCSSAsync("background-color", cardColor);
        }
    }

    private static async Task SelectThemeAsync(Tab tab, ColorScheme theme)
    {
        await tab.Page.EmulateMediaAsync(new() { ColorScheme = theme });
        await Assertions.Expect(tab.Page.Locator("html")).ToHaveAttributeAsync("data-theme", theme == ColorScheme.Dark ? "dark" : "light");
    }
}
