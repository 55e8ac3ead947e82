using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace DaprDynamo.BrowserTests.Pages;

[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class ClipboardTests(PortalFixture portal)
{
    private readonly string _key = $"copied-{Guid.NewGuid():N}";

    [Theory]
    [InlineData("127.0.0.1", true)]
    [InlineData(BrowserFixture.HostName, false)]
    public async Task Copy_buttons_fill_the_clipboard_and_confirm_it(string host, bool hasClipboardApi)
    {
        await using var tab = await OpenKeyAsync(host);
        Assert.Equal(hasClipboardApi, await tab.Page.EvaluateAsync<bool>("() => 'clipboard' in navigator"));

        Assert.Equal(_key, await CopyAndPasteAsync(tab, tab.Button("Copy the key")));
        Assert.Equal("\"green tea\"", await CopyAndPasteAsync(tab, tab.Button("Copy")));
        await tab.Page.GetByRole(AriaRole.Tab, new() { Name = "Code" }).ClickAsync();
        var code = await CopyAndPasteAsync(tab, tab.Page.Locator(".code-block button").First);
        Assert.Contains($"/v1/{_key}", code, StringComparison.Ordinal);
        tab.AssertNoErrors();
    }

    [Fact]
    public async Task Denied_clipboard_access_shows_the_text_selected_for_manual_copying()
    {
        await using var tab = await OpenKeyAsync(BrowserFixture.HostName);
        // Simulates a browser that denies the copy command.
        await tab.Page.EvaluateAsync("() => { document.execCommand = () => false; }");

        await tab.Button("Copy the key").ClickAsync();

        await Expect(tab.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("denied access to the clipboard");
        await Expect(tab.Page.Locator("#copy-status")).ToBeEmptyAsync();
        await tab.Page.Keyboard.PressAsync("ControlOrMeta+c");
        await tab.Button("Close").ClickAsync();
        Assert.Equal(_key, await PasteAsync(tab));
        tab.AssertNoErrors();
    }

    private static async Task<string> CopyAndPasteAsync(Tab tab, ILocator button)
    {
        // Record the "copied" confirmation with a DOM observer, because it disappears after a few seconds and polling could miss it.
        await tab.Page.EvaluateAsync("""
            () => {
                const status = document.getElementById('copy-status');
                window.confirmation = new Promise(resolve =>
                    new MutationObserver(() => status.textContent && resolve(status.textContent)).observe(status, { childList: true }));
            }
            """);
        await button.ClickAsync();
        var confirmation = await tab.Page.EvaluateAsync<string>("() => window.confirmation").WithTimeoutAsync();
        Assert.Equal("Copied to the clipboard", confirmation);
        return await PasteAsync(tab);
    }

    private static async Task<string> PasteAsync(Tab tab)
    {
        await using var field = await tab.Page.EvaluateHandleAsync("() => document.body.appendChild(document.createElement('textarea'))");
        await field.AsElement()!.PressAsync("ControlOrMeta+v");
        return await field.EvaluateAsync<string>("field => { field.remove(); return field.value; }");
    }

    private async Task<Tab> OpenKeyAsync(string host)
    {
        Needs.Chromium();
        await portal.CreateAsync(_key, "green tea");
        var tab = await portal.Browser.OpenAsync(new UriBuilder(portal.Portal.Address) { Host = host }.Uri);
        await tab.GoToAsync($"/keys?key={_key}");
        return tab;
    }
}
