using DaprDynamo.SmokeTests;
using Deque.AxeCore.Commons;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests that every page is readable and operable, in the light theme on a desktop and in the dark theme on a phone.</summary>
[Collection(PortalFixture.Name)]
public sealed class AccessibilityTests(PortalFixture portal)
{
    private const int PhoneWidth = 390;

    /// <summary>
    /// A script that lists the controls that are too small to tap (under 44 pixels high). Controls in running text, table cells and
    /// diagrams are exempt.
    /// </summary>
    private const string FindSmallTargetsScript = """
        () => [...document.querySelectorAll("main :is(button, a[href], input, select, [role=button])")]
            .filter(control => control.checkVisibility() && !control.closest("p, dd, td, svg"))
            .filter(control => { const { width, height } = control.getBoundingClientRect(); return width > 1 && height < 43.5; })
            .map(control => control.outerHTML.slice(0, 160))
        """;

    /// <summary>
    /// A script that returns the focused element if it has no visible focus indicator. MudBlazor fields show focus with their border, and a
    /// row shows an outline for the control inside it. The heading is no tab stop, but the portal may focus it between two key presses.
    /// </summary>
    private const string FindInvisibleFocusScript = """
        () => {
            const focused = document.activeElement;
            const hasOutline = (element, part) => element !== null && getComputedStyle(element, part).outlineStyle !== "none";
            const isMarked = focused === document.body || hasOutline(focused) || hasOutline(focused, "::after")
                || hasOutline(focused.closest("[role=row]")) || focused.matches("h1[tabindex='-1']")
                || focused.closest(".mud-input, .mud-input-control, svg");
            return isMarked ? null : focused.outerHTML.slice(0, 200);
        }
        """;

    [Theory]
    [MemberData(nameof(ShellTests.Pages), MemberType = typeof(ShellTests))]
    public async Task Page_has_no_accessibility_violation_in_any_theme_and_size(string path, string title)
    {
        await using var tab = await portal.OpenAsync(path);
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = title, Level = 1, Exact = true })).ToBeVisibleAsync();
        await Assertions.Expect(tab.Page).ToHaveTitleAsync($"{title} · DaprDynamo");
        var navigation = tab.Page.GetByRole(AriaRole.Navigation, new() { Name = "Pages" });
        await Assertions.Expect(navigation.GetByRole(AriaRole.Link, new() { Name = title, Exact = true })).ToBeVisibleAsync();
        for (var press = 0; press < 25; press++)
        {
            await tab.Page.Keyboard.PressAsync("Tab");
            Assert.Null(await tab.Page.EvaluateAsync<string?>(FindInvisibleFocusScript));
        }

        // On a short page, the focus can wrap around to the skip link, which covers the app bar for as long as it has the focus.
        await tab.Page.EvaluateAsync("() => document.activeElement.blur()");
        await AssertAccessibleAsync(tab);
        tab.AssertNoErrors();
    }

    /// <summary>
    /// Runs all accessibility checks in the light theme at desktop size, then those for color, size and scrolling in the dark theme at
    /// phone size. The open page is switched in place, because reloading it would double the test time.
    /// </summary>
    internal static async Task AssertAccessibleAsync(Tab tab)
    {
        await AssertNoHorizontalOverflowAsync(tab);
        await AssertNoViolationsAsync(tab, "light theme on a desktop", rules: null);
        await tab.Page.SetViewportSizeAsync(PhoneWidth, 844);
        await tab.Page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Dark });
        await AssertNoHorizontalOverflowAsync(tab);
        Assert.Empty(await tab.Page.EvaluateAsync<string[]>(FindSmallTargetsScript));
        await AssertNoViolationsAsync(
            tab, "dark theme on a phone", ["color-contrast", "target-size", "scrollable-region-focusable", "nested-interactive"]);
    }

    private static async Task AssertNoHorizontalOverflowAsync(Tab tab) =>
        Assert.True(
            await tab.Page.EvaluateAsync<bool>("() => document.documentElement.scrollWidth <= innerWidth"),
            "The page is wider than the window.");

    private static async Task AssertNoViolationsAsync(Tab tab, string scenario, string[]? rules)
    {
        var options = rules is null ? null : new AxeRunOptions { RunOnly = new RunOnlyOptions { Type = "rule", Values = [.. rules] } };
        var found = await tab.Page.RunAxe(options);
        Assert.True(
            found.Violations.Length == 0,
            $"{scenario}: " + string.Join('\n', found.Violations.Select(Describe)));
    }

    /// <summary>Includes the related elements, because a target can be too small only since another element covers it.</summary>
    private static string Describe(AxeResultItem violation)
    {
        var node = violation.Nodes[0];
        var related = node.Any.SelectMany(static check => check.RelatedNodes).Select(static each => each.Html);
        return $"{violation.Id}: {violation.Help}: {string.Join(", near ", related.Prepend(node.Html))}";
    }
}
