using System.Net;
using System.Net.Sockets;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Xunit;
using static DaprDynamo.HostTests.Portal.Access.TestIdentityProvider;

namespace DaprDynamo.HostTests.Portal.Access;

public sealed class OidcSignInTests(TestIdentityProvider provider) : IClassFixture<TestIdentityProvider>
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task User_gets_the_highest_granted_role_and_the_audit_log_names_the_person()
    {
        await using var portal = await PortalUnderTest.StartAsync(provider.PortalArguments);
        Assert.False(await IsSignedInAsync(portal));

        foreach (var (user, role) in new[] { (TestIdentityProvider.Monitor, "monitor"), (Viewer, "viewer"), (Operator, "operator") })
        {
            Assert.Equal("/cluster", await SignInAsync(portal, user));
            Assert.True((await portal.GetSignedInUserAsync()).IsInRole(role));
        }

        using var deleted = await portal.Http.DeleteAsync("/v1/cart");
        await Poll.UntilAsync(() => AuditLines(portal, "delete key cart").Any(), () => portal.AuditText);
        Assert.Contains("olivia (operator)", AuditLines(portal, "delete key cart").Single(), StringComparison.Ordinal);
        Assert.Contains("victor (viewer)", AuditLines(portal, "(subject id-of-victor)").Single(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Failed_sign_in_leads_to_an_explanation_and_grants_nothing()
    {
        await using var portal = await PortalUnderTest.StartAsync(provider.PortalArguments);

        await AssertRefusedAsync(portal, await SignInAsync(portal, UserWithoutRole), "Your account has no role");
        Assert.Single(AuditLines(portal, "nobody (no role)"));

        await AssertRefusedAsync(portal, await SignInAsync(portal, UserWithWrongAudience), "Single sign-on failed");
        Assert.Contains("Audience validation failed", portal.Output, StringComparison.Ordinal);

        // A response to another browser's request must not sign this browser in (login CSRF).
        var callback = await GetCallbackUrlAsync(portal, Operator);
        portal.DeleteCookies();
        using var foreign = await portal.Http.GetAsync(callback);
        await AssertRefusedAsync(portal, foreign.Headers.Location!.OriginalString, "Single sign-on failed");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Wrong_client_secret_is_reported_without_its_value()
    {
        await using var portal = await PortalUnderTest.StartAsync(
            [.. provider.PortalArguments, "--Portal:Oidc:ClientSecret=mistyped-secret", "--Serilog:MinimumLevel:Default=Debug"]);

        await AssertRefusedAsync(portal, await SignInAsync(portal, Operator), "Single sign-on failed");

        Assert.Contains("invalid_client", portal.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("mistyped-secret", portal.Output + portal.AuditText, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Return_URL_cannot_leave_the_portal_or_renew_a_key()
    {
        await using var portal = await PortalUnderTest.StartAsync(provider.PortalArguments);

        foreach (var foreign in new[] { "https://other.example/", "//other.example", "/.//other.example", @"/\other.example" })
        {
            Assert.Equal("/", await SignInAsync(portal, Operator, foreign));
        }

        Assert.Equal("/v1/cart", await SignInAsync(portal, Operator, "/v1/cart?ttl=60"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Activity_does_not_extend_a_single_sign_on()
    {
        var clock = new ShiftedClock();
        await using var portal =
            await PortalUnderTest.StartAsync(services => services.AddSingleton<TimeProvider>(clock), provider.PortalArguments);
        await SignInAsync(portal, Operator);

        clock.Shift = TimeSpan.FromHours(7);
        Assert.True(await IsSignedInAsync(portal));

        clock.Shift = TimeSpan.FromHours(9);
        Assert.False(await IsSignedInAsync(portal));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Sign_in_survives_a_restart_but_not_a_new_sign_in_or_changed_roles()
    {
        await using var portal = await PortalUnderTest.StartAsync(provider.PortalArguments);
        await SignInAsync(portal, Operator);
        var operatorsCookie = portal.SignInCookie.Value;
        await SignInAsync(portal, Viewer);
        var viewersCookie = portal.SignInCookie.Value;

        portal.SignInCookie.Value = operatorsCookie;
        Assert.False(await IsSignedInAsync(portal));

        portal.SignInCookie.Value = viewersCookie;
        await portal.RestartAsync(provider.PortalArguments);
        Assert.True(await IsSignedInAsync(portal));

        await portal.RestartAsync([.. provider.PortalArguments, "--Portal:Oidc:Viewers:0=testers"]);
        Assert.False(await IsSignedInAsync(portal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task Token_sign_in_works_while_the_provider_is_down(bool hangs)
    {
        // A bound socket refuses connections. Once it listens, it accepts them but never responds.
        using var stopped = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        stopped.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        if (hangs)
        {
            stopped.Listen();
        }

        await using var portal = await PortalUnderTest.StartAsync(
            [.. ArgumentsFor($"http://{stopped.LocalEndPoint}"), "--Portal:Oidc:TimeoutMs=100", "--Portal:Token=operators-secret"]);

        using var started = await portal.Http.GetAsync("/sign-in/oidc");
        await AssertRefusedAsync(portal, started.Headers.Location!.OriginalString, "The identity provider is unavailable");

        using var signedIn = await portal.SignInAsync("operators-secret");
        Assert.True(await IsSignedInAsync(portal));
    }

    [Fact]
    public async Task Single_sign_on_without_a_token_allows_the_settings_that_need_a_sign_in()
    {
        await using var portal = await TestPortal.StartAsync(
        [
            .. provider.PortalArguments, "--urls", "http://0.0.0.0:0", "--Portal:Proxies:0=127.0.0.1",
            "--Portal:ViewerToken=viewers-secret", "--Portal:MetricsToken=scrapers-secret",
        ]);
    }

    [Theory]
    [InlineData("--Portal:Oidc:Authority=", "'Portal:Oidc:Operators': this setting has no effect without Authority")]
    [InlineData("--Portal:Oidc:Operator:0=dba", "unknown setting 'Portal:Oidc:Operator' (did you mean 'Operators'?)")]
    [InlineData("--Portal:Oidc=true", "'Portal:Oidc' is a section")]
    public async Task Invalid_single_sign_on_setting_prevents_startup(string setting, string message)
    {
        var rejection =
            await Assert.ThrowsAsync<OptionsValidationException>(() => PortalUnderTest.StartAsync([.. provider.PortalArguments, setting]));
        Assert.Contains(message, rejection.Message, StringComparison.Ordinal);
    }

    private static IEnumerable<string> AuditLines(PortalUnderTest portal, string text) =>
        portal.AuditText.Split('\n').Where(line => line.Contains(text, StringComparison.Ordinal));

    private static async Task<bool> IsSignedInAsync(PortalUnderTest portal)
    {
        using var page = await portal.Http.GetAsync("/events");
        return page.StatusCode == HttpStatusCode.OK;
    }

    private static async Task AssertRefusedAsync(PortalUnderTest portal, string location, string explanation)
    {
        Assert.Contains(explanation, await portal.Http.GetStringAsync(location), StringComparison.Ordinal);
        Assert.False(await IsSignedInAsync(portal));
    }
}
