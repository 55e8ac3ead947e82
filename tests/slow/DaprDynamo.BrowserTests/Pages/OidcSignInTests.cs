using DaprDynamo.HostTests.Portal.Access;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests single sign-on against a real provider. The portal runs in the test process, so that a test can move its clock.</summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class OidcSignInTests(PortalFixture fixture, TestIdentityProvider provider) : IClassFixture<TestIdentityProvider>
{
    private readonly ShiftedClock _clock = new();

    [Fact]
    public async Task Wrong_audience_sign_in_sign_out_and_expiry_work()
    {
        await using var portal = await StartPortalAsync();

        await AssertLifecycleAsync(portal.Address, prefix: "");
    }

    [Fact]
    public async Task Single_sign_on_works_behind_nginx_under_a_path_with_a_foreign_token()
    {
        Needs.Nginx();
        await using var portal = await StartPortalAsync("--Portal:PathBase=/dynamo", "--Portal:Proxies:0=127.0.0.1");
        const string location = """
            location /dynamo/ {
                proxy_set_header Authorization "Bearer token-that-a-sign-on-proxy-added-to-the-request";
            """;
        await using var nginx =
            await Nginx.StartAsync(Nginx.OnePortal.Replace("location / {", location, StringComparison.Ordinal), portal.Address);

        await AssertLifecycleAsync(nginx.Address, prefix: "/dynamo");
    }

    [Fact]
    public async Task Monitor_sees_health_but_cannot_reach_keys_within_the_circuit()
    {
        await using var portal = await StartPortalAsync();
        await fixture.CreateAsync("confidential/1", 1);
        await using var tab = await fixture.Browser.OpenAsync(portal.Address);
        await tab.Page.GotoAsync("/");
        await SignInAsync(tab, TestIdentityProvider.UserWithoutRole);
        await Expect(tab.Page.GetByText("Your account has no role")).ToBeVisibleAsync();
        await AccessibilityTests.AssertAccessibleAsync(tab);
        await tab.Page.SetViewportSizeAsync(1440, 900);

        await SignInAsync(tab, TestIdentityProvider.Monitor, "Use another account");
        await tab.Page.Locator("main[data-live=true]").WaitForAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = "node-1" }).First).ToBeVisibleAsync();
        await Expect(tab.Page.Locator(".rail-link")).ToHaveTextAsync(["Overview", "Metrics", "Cluster", "Events"]);

        await tab.Page.Locator("[data-opens-search]").ClickAsync();
        await tab.Page.Locator("dialog.search input").FillAsync("c");
        await Expect(tab.Page.Locator(".search-result .truncate")).ToHaveTextAsync(["Metrics", "Cluster"]);
        await tab.Page.Keyboard.PressAsync("Escape");

        await tab.Page.EvaluateAsync("Blazor.navigateTo('keys')");
        await Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = "Access denied" })).ToBeVisibleAsync();
        await tab.Page.ReloadAsync();
        await Expect(tab.Page.GetByText("You are signed in as mona (monitor).")).ToBeVisibleAsync();
        tab.AssertNoErrors();
    }

    private static async Task SignInAsync(Tab tab, string user, string link = "Use single sign-on")
    {
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = link }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = user }).ClickAsync();
    }

    private Task<TestPortal> StartPortalAsync(params string[] arguments)
    {
        Needs.Chromium();
        var seed = $"--Portal:Nodes:0={fixture.Cluster.Nodes[0].Address.GetLeftPart(UriPartial.Authority)}";
        return TestPortal.StartAsync(
            [.. provider.PortalArguments, seed, .. arguments], configure: services => services.AddSingleton<TimeProvider>(_clock));
    }

    private async Task AssertLifecycleAsync(Uri address, string prefix)
    {
        await using var tab = await fixture.Browser.OpenAsync(address);
        await tab.Page.GotoAsync($"{prefix}/cluster");
        await SignInAsync(tab, TestIdentityProvider.UserWithWrongAudience);
        await Expect(tab.Page.GetByText("Single sign-on failed.")).ToBeVisibleAsync();

        await SignInAsync(tab, TestIdentityProvider.Operator);
        await tab.ExpectUrlAsync($"{prefix}/cluster");
        await tab.Page.Locator("main[data-live=true]").WaitForAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Link, new() { Name = "Add a node" })).ToBeVisibleAsync();
        tab.AssertNoErrors();

        await tab.Button("Sign out").ClickAsync();
        await tab.ExpectUrlAsync($"{prefix}/sign-in");
        await tab.Page.GotoAsync($"{prefix}/cluster");
        await SignInAsync(tab, TestIdentityProvider.Viewer);
        await tab.Page.Locator("main[data-live=true]").WaitForAsync();
        await Expect(tab.Page.GetByText("Read only")).ToBeVisibleAsync();

        _clock.Shift = TimeSpan.FromHours(9);
        await tab.ExpectUrlAsync($@"{prefix}/sign-in\?returnUrl={Uri.EscapeDataString($"{prefix}/cluster")}");
    }
}
