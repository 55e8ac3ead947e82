using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Links that the user follows before the page is interactive.</summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class EarlyNavigationTests(PortalFixture portal)
{
    // Holds back the message that starts the circuit of the Keys page, until the test calls startCircuit().
    private const string DelayCircuitScript = """
        const send = WebSocket.prototype.send;
        WebSocket.prototype.send = function (message) {
            const text = typeof message === "string" ? message : new TextDecoder().decode(message);
            if (location.pathname === "/keys" && text.includes("StartCircuit")) {
                window.startCircuit = () => send.call(this, message);
            } else {
                send.call(this, message);
            }
        };
        """;

    [Fact]
    public async Task Link_that_is_clicked_while_the_circuit_starts_opens_its_page()
    {
        await using var tab = await portal.OpenAsync("/");
        await tab.Page.AddInitScriptAsync(DelayCircuitScript);
        await tab.Page.GotoAsync("/keys");
        await Poll.UntilAsync(
            async () => await tab.Page.EvaluateAsync<bool>("() => 'startCircuit' in window"), () => "The page does not connect.");

        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Import and export" }).ClickAsync();
        await tab.ExpectUrlAsync("/keys/import-export");
        await tab.Page.EvaluateAsync("() => window.startCircuit?.()");

        await Expect(tab.Page.Locator("main[data-live=true] h1")).ToHaveTextAsync("Import and export");
    }
}
