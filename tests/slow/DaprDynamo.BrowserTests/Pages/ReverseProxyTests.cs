using DaprDynamo.HostTests.Portal.Access;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests the portal in a browser, behind a reverse proxy that serves it under a path prefix.</summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class ReverseProxyTests(PortalFixture portal)
{
    [Fact]
    public async Task Sign_in_and_pages_work_below_a_path_base()
    {
        await using var proxy =
            await FrontProxy.StartAsync((await portal.GetPortalWithTokensAsync()).Address, PathHandling.StripAndForwardPrefix);
        await using var tab = await portal.Browser.OpenAsync(proxy.Address);

        await tab.Page.GotoAsync("cluster");
        await tab.ExpectUrlAsync(@"/dynamo/sign-in\?returnUrl=%2Fdynamo%2Fcluster");
        await tab.Page.GetByLabel("Token", new() { Exact = true }).FillAsync("operators-secret");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await tab.ExpectUrlAsync("/dynamo/cluster");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = "node-1" }).First).ToBeVisibleAsync();

        await tab.GoToAsync("");
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Traces" }).ClickAsync();
        await tab.ExpectUrlAsync("/dynamo/traces");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await tab.ExpectUrlAsync("/dynamo/sign-in");
        tab.AssertNoErrors();
    }
}
