using System.Net;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>Tests the sign-in form: its redirect to the requested page, its antiforgery check and the throttling of guesses.</summary>
public sealed class SignInFormTests
{
    private static readonly string[] WithTokens = ["--Portal:Token=operators-secret", "--Portal:ViewerToken=viewers-secret"];

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Sign_in_returns_to_the_requested_page()
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var sent = await portal.Http.GetAsync("/cluster");
        Assert.Equal(HttpStatusCode.Redirect, sent.StatusCode);
        Assert.Equal("/sign-in?returnUrl=%2Fcluster", sent.Headers.Location!.ToString());

        using var signedIn = await portal.SignInAsync("operators-secret", "/sign-in?returnUrl=%2Fcluster");
        Assert.Equal(HttpStatusCode.Redirect, signedIn.StatusCode);
        Assert.EndsWith("/cluster", signedIn.Headers.Location!.ToString(), StringComparison.Ordinal);
        var cookie = Assert.Single(
            signedIn.Headers.GetValues("Set-Cookie"), text => text.StartsWith($"{portal.SignInCookie.Name}=", StringComparison.Ordinal));
        Assert.Contains("httponly", cookie, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("samesite=lax", cookie, StringComparison.OrdinalIgnoreCase);

        using var page = await portal.Http.GetAsync("/cluster");
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
        Assert.Contains("\"what\":\"sign in\",\"outcome\":\"done\",\"from\":\"127.0.0.1\"", portal.AuditText, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Sign_in_works_from_an_allowed_origin()
    {
        await using var portal = await PortalUnderTest.StartAsync([.. WithTokens, "--AllowedOrigins=http://portal.example"]);
        portal.Http.DefaultRequestHeaders.Add("Origin", "http://portal.example");

        using var signedIn = await portal.SignInAsync("operators-secret", "/sign-in?returnUrl=%2Fkeys");

        Assert.Equal((HttpStatusCode.Redirect, "/keys"), (signedIn.StatusCode, signedIn.Headers.Location?.OriginalString));
    }

    [Fact]
    public async Task Sign_in_does_not_redirect_to_another_host()
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var signedIn = await portal.SignInAsync("operators-secret", "/sign-in?returnUrl=%2F%2Fevil.example");
        Assert.DoesNotContain("evil", signedIn.Headers.Location!.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("%2Fkeys%3Fkey%3D%D0%BA%D0%BB%D1%8E%D1%87", "/keys?key=%D0%BA%D0%BB%D1%8E%D1%87")]
    [InlineData("%2Fk%0D%0AX-Header%3A%20x", "/k%0D%0AX-Header:%20x")]
    [Trait("Tier", "CI")]
    public async Task Sign_in_redirect_escapes_non_ASCII_and_control_characters(string sent, string expected)
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var signedIn = await portal.SignInAsync("operators-secret", $"/sign-in?returnUrl={sent}");
        Assert.Equal(HttpStatusCode.Redirect, signedIn.StatusCode);
        Assert.Equal(expected, signedIn.Headers.Location!.OriginalString);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Failed_sign_ins_do_not_lock_out_a_valid_token()
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        for (var attempt = 1; attempt <= 5; attempt++)
        {
            using var wrong = await portal.SignInAsync("guess");
            Assert.Equal(HttpStatusCode.Unauthorized, wrong.StatusCode);
        }

        Assert.NotEqual(TimeSpan.Zero, portal.NextSignInDelay);
        using var right = await portal.SignInAsync("operators-secret");
        Assert.Equal(HttpStatusCode.Redirect, right.StatusCode);
        Assert.Contains("invalid token", portal.AuditText, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sign_in_without_an_antiforgery_token_is_rejected()
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var response = await portal.Http.PostAsync(
            "/sign-in?returnUrl=%2Fkeys",
            new FormUrlEncodedContent(new Dictionary<string, string> { ["_handler"] = "sign-in", ["Token"] = "operators-secret" }));
        Assert.Empty(portal.Cookies.GetAllCookies());
        Assert.Equal("/sign-in?failure=FormExpired&returnUrl=%2Fkeys", response.Headers.Location!.OriginalString);
        Assert.Contains("The form had expired", await portal.Http.GetStringAsync(response.Headers.Location), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("operators-secret", HttpStatusCode.Redirect, "/keys")]
    [InlineData("guess", HttpStatusCode.Unauthorized, null)]
    public async Task Form_of_a_second_tab_works_after_the_first_has_signed_in(string token, HttpStatusCode status, string? location)
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        var secondTab = await portal.ReadAntiforgeryTokenAsync("/sign-in");
        using var first = await portal.SignInAsync("viewers-secret");

        using var second = await portal.Http.PostAsync(
            "/sign-in?returnUrl=%2Fkeys",
            new FormUrlEncodedContent([new("_handler", "sign-in"), new("Token", token), new("__RequestVerificationToken", secondTab)]));

        Assert.Equal((status, location), (second.StatusCode, second.Headers.Location?.OriginalString));
    }

    [Fact]
    public async Task Viewer_sign_in_does_not_reset_the_failed_attempt_count()
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        for (var attempt = 1; attempt <= 4; attempt++)
        {
            using var wrong = await portal.SignInAsync("guess");
        }

        using var viewer = await portal.SignInAsync("viewers-secret");
        using var next = await portal.SignInAsync("guess");
        Assert.Equal(HttpStatusCode.Redirect, viewer.StatusCode);
        Assert.NotEqual(TimeSpan.Zero, portal.NextSignInDelay);
    }
}
