using System.Globalization;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>
/// Tests single sign-on against npm's oidc-provider. Unlike OpenIddict in <see cref="OidcSignInTests"/>, it accepts pushed authorization
/// requests, and sends a user's claims only from its UserInfo endpoint.
/// </summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class NodeOidcProviderTests(PortalFixture fixture)
{
    private const string Secret = "a secret: with +, % and &";

    private static readonly string Folder = Path.Combine(Programs.RepositoryRoot, "tests", "slow", "DaprDynamo.BrowserTests");

    [Theory]
    [InlineData("")]
    [InlineData("client_secret_basic")]
    public async Task Guest_is_refused_and_then_signs_in_as_an_administrator(string onlyAuthMethod)
    {
        Needs.NpmPackage("oidc-provider", Path.Combine(Folder, "node_modules", "oidc-provider"));
        Needs.Chromium();
        var port = LoopbackPorts.FindFreeRange(1).ToString(CultureInfo.InvariantCulture);
        await using var portal = await TestPortal.StartAsync(
        [
            $"--Portal:Nodes:0={fixture.Cluster.Nodes[0].Address.GetLeftPart(UriPartial.Authority)}",
            $"--Portal:Oidc:Authority=http://127.0.0.1:{port}", "--Portal:Oidc:ClientId=portal", $"--Portal:Oidc:ClientSecret={Secret}",
            "--Portal:Oidc:Scopes:0=groups", "--Portal:Oidc:RoleClaim=groups", "--Portal:Oidc:Operators:0=dba",
            "--Portal:Oidc:TimeoutMs=600000",
        ]);
        await using var provider = ChildProcess.StartProgram(
            "oidc-provider",
            Needs.Program("node"),
            [Path.Combine(Folder, "oidc-provider.mjs"), port, $"{portal.Address}signin-oidc", Secret, onlyAuthMethod],
            portal.Folder);
        await Poll.UntilAsync(() => provider.Output.Contains("ready for sign-ins"), provider.Output.ToString);
        await using var tab = await fixture.Browser.OpenAsync(portal.Address);

        await tab.Page.GotoAsync("/cluster");
        await SignInAsync(tab, "Use single sign-on", "guest");
        await Expect(tab.Page.GetByText("Your account has no role")).ToBeVisibleAsync();

        await SignInAsync(tab, "Use another account", "admin");
        await tab.ExpectUrlAsync("/cluster");
        await tab.Page.Locator("main[data-live=true]").WaitForAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Link, new() { Name = "Add a node" })).ToBeVisibleAsync();
        var audit = await File.ReadAllTextAsync(Path.Combine(portal.Folder, "audit.jsonl"));
        Assert.Contains("Name of admin [admin] (operator)", audit, StringComparison.Ordinal);
    }

    private static async Task SignInAsync(Tab tab, string link, string login)
    {
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = link }).ClickAsync();
        await tab.Page.Locator("input[name=login]").FillAsync(login);
        await tab.Page.Locator("input[name=password]").FillAsync("any");
        await tab.Button("Sign-in").ClickAsync();
        await tab.Button("Continue").ClickAsync();
    }
}
