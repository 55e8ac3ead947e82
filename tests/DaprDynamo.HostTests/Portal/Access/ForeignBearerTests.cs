using System.Net;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>Tests the portal behind a sign-on proxy, which adds its own bearer token to every request of a browser.</summary>
[Trait("Tier", "CI")]
public sealed class ForeignBearerTests
{
    private const string Token = "0123456789abcdef0123456789abcdef";
    private const string ProxysToken = "token-that-a-sign-on-proxy-added-to-the-request";
    private const string Browser = "Mozilla/5.0 Gecko/20100101";

    [Fact]
    public async Task Browser_signs_in_despite_a_foreign_token_and_its_origin_is_still_checked()
    {
        await using var portal = await PortalUnderTest.StartAsync($"--Portal:Token={Token}");
        portal.Http.DefaultRequestHeaders.UserAgent.ParseAdd(Browser);
        portal.Http.DefaultRequestHeaders.Authorization = new("Bearer", ProxysToken);

        using var before = await portal.Http.GetAsync("/events");
        using var signedIn = await portal.SignInAsync(Token);
        using var after = await portal.Http.GetAsync("/events");
        portal.Http.DefaultRequestHeaders.Add("Sec-Fetch-Site", "cross-site");
        using var forged = await portal.Http.DeleteAsync("/v1/cart");

        Assert.Equal("/sign-in?returnUrl=%2Fevents", before.Headers.Location?.OriginalString);
        Assert.Equal(HttpStatusCode.OK, after.StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, forged.StatusCode);
        Assert.DoesNotContain("invalid token", portal.AuditText, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Portal_tokens_short_guesses_and_programs_are_still_checked()
    {
        await using var portal = await PortalUnderTest.StartAsync($"--Portal:Token={Token}");

        Assert.Equal(HttpStatusCode.OK, await GetPageAsync(portal, Browser, Token));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetPageAsync(portal, Browser, "guess"));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetPageAsync(portal, "curl/8.5.0", ProxysToken));
    }

    private static async Task<HttpStatusCode> GetPageAsync(PortalUnderTest portal, string userAgent, string token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/events");
        request.Headers.UserAgent.ParseAdd(userAgent);
        request.Headers.Authorization = new("Bearer", token);
        using var response = await portal.Http.SendAsync(request);
        return response.StatusCode;
    }
}
