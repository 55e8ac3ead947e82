using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests that the documented nginx configurations work, and that a page behind a misconfigured proxy reports the cause.</summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class NginxTests(PortalFixture portal)
{
    private const string HostDirective = "proxy_set_header Host $http_host;";
    private const string ProxyPass = "proxy_pass http://portal;";

    /// <summary>
    /// A configuration without sticky sessions. It always sends the page request to one portal and the SignalR negotiation to the other,
    /// because round robin would fail only by chance.
    /// </summary>
    private static string ConfigurationWithoutStickySessions =>
        "map $request_method $target { POST 127.0.0.1:5090; default 127.0.0.1:5080; }"
        + Nginx.OnePortal.Replace(ProxyPass, "proxy_pass http://$target;", StringComparison.Ordinal);

    [Fact]
    public async Task Sign_in_and_pages_work_behind_the_documented_single_portal_nginx_configuration()
    {
        Needs.Nginx();
        await using var nginx = await Nginx.StartAsync(Nginx.OnePortal, await portal.GetPortalWithTokensAsync());

        await AssertSignInAndPagesWorkAsync(nginx);
    }

    [Fact]
    public async Task Documented_configuration_for_two_portals_works()
    {
        Needs.Nginx();
        var first = await portal.GetPortalWithTokensAsync();
        await using var second = await StartPortalAsync("--Portal:Token=operators-secret", "--Portal:Proxies:0=127.0.0.1");
        await using var nginx = await Nginx.StartAsync(Nginx.TwoPortals, first, second);

        await AssertSignInAndPagesWorkAsync(nginx);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Sign_in_page_reports_a_misconfigured_proxy(bool changesHost)
    {
        NeedsPrograms();
        var configuration = changesHost
            ? Nginx.OnePortal.Replace("$http_host", "$host", StringComparison.Ordinal)
            : ConfigurationWithoutStickySessions;
        await using var nginx = await Nginx.StartAsync(configuration, await portal.GetPortalWithTokensAsync(), portal.Portal);
        await using var tab = await portal.Browser.OpenAsync(nginx.Address);

        await tab.Page.GotoAsync("/sign-in");

        await Expect(Notice(tab)).ToContainTextAsync(changesHost ? HostDirective : "trying to connect to another");
    }

    [Theory]
    [InlineData("")]
    [InlineData("proxy_set_header Host $host;")]
    public async Task Page_reports_a_proxy_that_changes_the_Host_header(string directive)
    {
        NeedsPrograms();
        // When proxy_pass names an IP address, nginx sends that address as the Host header by default.
        var configuration = Nginx.OnePortal
            .Replace(HostDirective, directive, StringComparison.Ordinal)
            .Replace(ProxyPass, "proxy_pass http://127.0.0.1:5080;", StringComparison.Ordinal);
        await using var nginx = await Nginx.StartAsync(configuration, portal.Portal);

        await AssertNoticeAsync(nginx, HostDirective);
    }

    [Fact]
    public async Task Page_and_log_report_missing_sticky_sessions()
    {
        NeedsPrograms();
        await using var second = await StartPortalAsync($"--AllowedHosts={BrowserFixture.HostName}");
        await using var nginx = await Nginx.StartAsync(ConfigurationWithoutStickySessions, portal.Portal, second);

        await AssertNoticeAsync(nginx, "trying to connect to another");
        await Poll.UntilAsync(
            () => second.Output(100).Contains("enable sticky sessions", StringComparison.Ordinal), () => second.Output(100));
    }

    [Theory]
    [InlineData("location /_framework/ { return 404; }", "did not load")]
    [InlineData("location /_blazor { return 404; }", "cannot open its connection")]
    [InlineData("if ($request_method = POST) { return 502; }", "The portal is not responding")]
    public async Task Page_shows_a_notice_when_nginx_blocks_requests_that_the_portal_needs(string rule, string cause)
    {
        NeedsPrograms();
        var configuration = Nginx.OnePortal.Replace("location / {", $"{rule} location / {{", StringComparison.Ordinal);
        await using var nginx = await Nginx.StartAsync(configuration, portal.Portal);

        await AssertNoticeAsync(nginx, cause);
    }

    private static ILocator Notice(Tab tab) => tab.Page.Locator("#connection-notice p:visible");

    private static void NeedsPrograms()
    {
        Needs.Nginx();
        Needs.Chromium();
    }

    private Task<PortalProcess> StartPortalAsync(params string[] arguments) =>
        PortalProcess.StartAsync(portal.Cluster.Http, portal.Cluster.Nodes, arguments);

    private async Task AssertNoticeAsync(Nginx nginx, string cause)
    {
        await using var tab = await portal.Browser.OpenAsync(nginx.Address);
        await tab.Page.GotoAsync("/keys");

        await Expect(Notice(tab)).ToContainTextAsync(cause);
        await Expect(tab.Field("Find keys")).ToBeDisabledAsync();
    }

    private async Task AssertSignInAndPagesWorkAsync(Nginx nginx)
    {
        await using var tab = await portal.Browser.OpenAsync(nginx.Address);
        await tab.Page.GotoAsync("/keys");
        await tab.Field("Token").FillAsync("operators-secret");
        await tab.Button("Sign in").ClickAsync();
        await tab.ExpectUrlAsync("/keys");

        // Load the page twice, so that a load balancer has the chance to choose another portal.
        for (var load = 0; load < 2; load++)
        {
            await tab.GoToAsync("/keys");

            // A portal that has just started shows and hides notices above the page, which moves this button.
            await Tab.ClickAsync(tab.Button("New key"));
            await Expect(tab.Page.GetByRole(AriaRole.Dialog)).ToBeVisibleAsync();
        }

        await Expect(tab.Page.Locator("#connection-notice")).ToBeHiddenAsync();
        // This also checks that WebSockets work, because a fallback to long polling logs a console warning.
        tab.AssertNoErrors();
    }
}
