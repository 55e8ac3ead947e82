using System.Globalization;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

[Collection(PortalFixture.Name)]
public sealed class SignInTests(PortalFixture portal)
{
    [Fact]
    public async Task Sign_in_works_and_viewers_see_no_actions()
    {
        await using var tab = await portal.Browser.OpenAsync((await portal.GetPortalWithTokensAsync()).Address);
        await tab.Page.GotoAsync("/cluster");
        await tab.ExpectUrlAsync(@"/sign-in\?returnUrl=%2Fcluster");
        await SignInAsync(tab, "guess");
        await Assertions.Expect(tab.Page.GetByText("Invalid token.")).ToBeVisibleAsync();
        await Assertions.Expect(tab.Page.GetByLabel("Token", new() { Exact = true })).ToHaveAttributeAsync("aria-invalid", "true");
        await AccessibilityTests.AssertAccessibleAsync(tab);
        await tab.Page.SetViewportSizeAsync(1440, 900);

        await SignInAsync(tab, "viewers-secret");
        await tab.ExpectUrlAsync("/cluster");
        await Assertions.Expect(tab.Page.GetByText("Read only")).ToBeVisibleAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = "node-1" }).First).ToBeVisibleAsync();
        await Assertions.Expect(AddNodeLink(tab.Page)).Not.ToBeAttachedAsync();
        await tab.GoToAsync("/keys?key=anything");
        await Assertions.Expect(tab.Page.GetByText("This key has no value")).ToBeVisibleAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Button, new() { Name = "Add a value" })).Not.ToBeAttachedAsync();
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await tab.ExpectUrlAsync("/sign-in");
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Sign_out_applies_to_all_tabs()
    {
        await using var tab = await portal.Browser.OpenAsync((await portal.GetPortalWithTokensAsync()).Address);
        await tab.Page.GotoAsync("/sign-in");
        await SignInAsync(tab, "operators-secret");
        await tab.ExpectUrlAsync("/");
        await using var other = await tab.OpenNewTabAsync("/cluster");
        await Assertions.Expect(AddNodeLink(other.Page)).ToBeVisibleAsync();

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await tab.ExpectUrlAsync("/sign-in");

        await other.ExpectUrlAsync(@"/sign-in\?returnUrl=%2Fcluster");
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task EventSource_closes_after_sign_out()
    {
        await using var tab = await portal.Browser.OpenAsync((await portal.GetPortalWithTokensAsync()).Address);
        await tab.Page.GotoAsync("/sign-in");
        await SignInAsync(tab, "viewers-secret");
        await tab.ExpectUrlAsync("/");
        await tab.GoToAsync("/cluster");
        var watcher = await tab.Page.Context.NewPageAsync();
        await watcher.GotoAsync("/healthz/live");
        await watcher.EvaluateAsync(
            "() => new Promise(done => (window.source = new EventSource('/v1')).addEventListener('position', () => done()))");

        await tab.Button("Sign out").ClickAsync();

        await Poll.UntilAsync(
            async () => await watcher.EvaluateAsync<bool>("source.readyState === EventSource.CLOSED"), () => "The EventSource stays open.");
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData(BrowserFixture.HostName)]
    [Trait("Tier", "Release")]
    public async Task Cross_origin_image_request_does_not_renew_a_key(string host)
    {
        Needs.Chromium();
        var node = portal.Cluster.Nodes[0].Address;
        var key = $"/v1/image-at-{host}";
        using var created = await portal.Cluster.Http.PostAsJsonAsync(new Uri(node, $"{key}?ttl=3600&quorum=3"), new { value = 1 });
        await using var tab = await portal.Browser.OpenAsync(node);
        await tab.Page.GotoAsync("/healthz/live");

        await tab.Page.EvaluateAsync(
            "src => new Promise(done => Object.assign(new Image(), { referrerPolicy: 'no-referrer', onerror: () => done(), src }))",
            $"http://{host}:{portal.Portal.Address.Port}{key}?ttl=90000");

        using var read = await portal.Cluster.Http.GetAsync(new Uri(node, $"{key}?quorum=3"));
        Assert.InRange(int.Parse(read.Headers.GetValues(KeyApi.ExpiresInHeader).Single(), CultureInfo.InvariantCulture), 1, 3700);
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Page_on_another_port_cannot_open_WebSockets_with_the_sign_in_cookie()
    {
        var portalAddress = (await portal.GetPortalWithTokensAsync()).Address;
        await using var tab = await portal.Browser.OpenAsync(portalAddress);
        await tab.Page.GotoAsync("/sign-in");
        await SignInAsync(tab, "operators-secret");
        await tab.ExpectUrlAsync("/");

        // Open a page on the portal's other port. It counts as the same site, so the browser sends the sign-in cookie with this page's
        // WebSockets.
        await tab.Page.GotoAsync(new Uri(portal.Portal.Address, "/healthz/live").ToString());
        var opened = await tab.Page.EvaluateAsync<string[]>(
            """
            address => Promise.all(["/hubs/cluster", "/Hubs/cluster", "/_blazor"].map(path => new Promise(done => {
                const socket = new WebSocket(address.replace("http", "ws") + path);
                socket.onopen = () => done(path);
                socket.onerror = () => done("");
            })))
            """,
            portalAddress.GetLeftPart(UriPartial.Authority));
        Assert.All(opened, Assert.Empty);
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Open_page_loses_write_access_when_the_browser_signs_in_as_a_viewer()
    {
        await using var tab = await portal.Browser.OpenAsync((await portal.GetPortalWithTokensAsync()).Address);
        await tab.Page.GotoAsync("/sign-in");
        await SignInAsync(tab, "operators-secret");
        await tab.ExpectUrlAsync("/");
        await using var other = await tab.OpenNewTabAsync("/cluster");
        await Assertions.Expect(AddNodeLink(other.Page)).ToBeVisibleAsync();

        await tab.Page.GotoAsync("/sign-in");
        await SignInAsync(tab, "viewers-secret");
        await tab.ExpectUrlAsync("/");

        await Assertions.Expect(AddNodeLink(other.Page)).Not.ToBeVisibleAsync();
    }

    private static ILocator AddNodeLink(IPage page) => page.GetByRole(AriaRole.Link, new() { Name = "Add a node" });

    private static async Task SignInAsync(Tab tab, string token)
    {
        await tab.Page.GetByLabel("Token", new() { Exact = true }).FillAsync(token);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
    }
}
