using System.Diagnostics;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

[Collection(PortalFixture.Name)]
public sealed class ApiPageTests(PortalFixture portal)
{
    [Fact]
    public async Task Curl_and_JavaScript_examples_run_as_displayed()
    {
        Needs.Unix("it pastes commands into bash");
        await using var tab = await portal.OpenAsync("/api");
        var code = tab.Page.Locator(".code-block pre");
        var shell = string.Join('\n', await code.AllTextContentsAsync());
        using var bash = Process.Start(
            new ProcessStartInfo("bash", ["-ec", shell]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var output = await bash.StandardOutput.ReadToEndAsync();
        Assert.Matches("Created.*hello.*Written.*Deleted", output.ReplaceLineEndings(""));

        await tab.Page.GetByRole(AriaRole.Tab, new() { Name = "JavaScript" }).ClickAsync();
        await tab.ExpectUrlAsync(@"/api\?in=javascript");
        await Assertions.Expect(code.First).ToContainTextAsync("const address");
        Assert.Equal(
            "hello",
            await tab.Page.EvaluateAsync<string>(
                $"async () => {{ {string.Join('\n', await code.AllTextContentsAsync())}\nreturn value[0].text; }}"));
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Request_can_be_tried_from_the_API_reference()
    {
        var key = $"tried-{Guid.NewGuid():n}";
        await portal.CreateAsync(key, "found");
        await using var tab = await portal.OpenAsync("/api");
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Try the API" }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Test Request (get /v1/{key})" }).ClickAsync();
        var client = tab.Page.GetByRole(AriaRole.Dialog);
        await client.Locator("[contenteditable][aria-label*=Value]").First.FillAsync(key);
        await client.GetByRole(AriaRole.Button, new() { Name = "Send get request" }).ClickAsync();
        await Assertions.Expect(client.GetByText("\"found\"")).ToBeVisibleAsync();
        await client.GetByRole(AriaRole.Button, new() { Name = "Close Client" }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Back to the portal" }).ClickAsync();
        await tab.ExpectUrlAsync("/api");
        tab.AssertNoErrors();
    }

    /// <summary>
    /// Checks that "Test Request" for <c>GET /v1</c> lists keys. The same OpenAPI operation also describes the watch stream, and only the
    /// Accept header selects between the two.
    /// </summary>
    [Fact]
    [Trait("Tier", "Release")]
    public async Task Test_Request_button_of_the_API_reference_lists_keys_instead_of_opening_a_watch()
    {
        await using var tab = await portal.OpenAsync("/api");

        // Navigate directly to the GET /v1 operation, because the API reference renders an operation only once it is in view.
        await tab.Page.GotoAsync(new Uri(new Uri(tab.Page.Url), "/docs/#tag/keys/GET/v1").AbsoluteUri);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Test Request (get /v1)" }).ClickAsync();
        var client = tab.Page.GetByRole(AriaRole.Dialog);

        await client.GetByRole(AriaRole.Button, new() { Name = "Send get request" }).ClickAsync();

        await Assertions.Expect(client.GetByText("\"keys\"")).ToBeVisibleAsync();
    }
}
