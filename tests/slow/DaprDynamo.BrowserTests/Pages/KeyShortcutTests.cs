using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests of the script behind the keys page's keyboard shortcuts.</summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class KeyShortcutTests(PortalFixture portal)
{
    [Fact]
    public async Task Ctrl_S_on_invalid_text_does_not_save_what_is_typed_afterwards()
    {
        await using var tab = await portal.OpenAsync($"/keys?key=shortcut-{Guid.NewGuid():N}");
        var editor = tab.Field("Value (JSON)");
        await tab.Button("Add a value").ClickAsync();
        await editor.FillAsync("-");
        await editor.PressAsync("Control+s");

        await editor.FillAsync("-1");

        // Ctrl-S retries every 100 ms. Timers with equal delays fire in order, so a pending retry runs before this one.
        await Assertions.Expect(tab.Button("Create")).ToBeEnabledAsync();
        await tab.Page.EvaluateAsync("() => new Promise(resolve => setTimeout(resolve, 100))");
        await editor.FillAsync("-12");
        await editor.PressAsync("Control+s");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Region, new() { Name = "Value", Exact = true })).ToHaveTextAsync("-12");
        tab.AssertNoErrors();
    }
}
