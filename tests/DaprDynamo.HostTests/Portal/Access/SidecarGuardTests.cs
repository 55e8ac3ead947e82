using System.Net;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>
/// Tests access control for requests forwarded by the portal's Dapr sidecar. They arrive over loopback but can originate on other machines.
/// The portal has no reachable node, so a key request that passes the guard gets 503.
/// </summary>
public sealed class SidecarGuardTests
{
    private const string HubPath = "/hubs/cluster/negotiate?negotiateVersion=1";
    private const string Caller = "dapr-caller-app-id: shop";
    private const string Token = "--Portal:Token=operators-secret";
    private const string AppToken = "--APP_API_TOKEN=right";

    [Theory]
    [InlineData("GET", "/", "dapr-caller-app-id: shop")]
    [InlineData("GET", "/cluster", "Dapr-Callee-App-Id: portal")]
    [InlineData("GET", "/cluster", "dapr-api-token: any")]
    [InlineData("POST", HubPath, Caller)]
    [InlineData("POST", "/_blazor/negotiate?negotiateVersion=1", Caller)]
    [Trait("Tier", "CI")]
    public async Task Portal_without_a_token_denies_pages_and_hub_to_sidecar_callers(string method, string path, string header)
    {
        await using var portal = await PortalUnderTest.StartAsync();
        using var response = await SendAsync(portal, method, path, header);
        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        Assert.Contains("Set Portal:Token", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET", "/v1/cart", HttpStatusCode.ServiceUnavailable)]
    [InlineData("DELETE", "/v1/cart", HttpStatusCode.ServiceUnavailable)]
    [InlineData("GET", "/openapi/v1.json", HttpStatusCode.OK)]
    [InlineData("GET", "/healthz/live", HttpStatusCode.OK)]
    [Trait("Tier", "CI")]
    public async Task Key_API_works_through_a_sidecar_without_a_token(string method, string path, HttpStatusCode expected)
    {
        await using var portal = await PortalUnderTest.StartAsync();
        using var response = await SendAsync(portal, method, path, Caller);
        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task Portal_does_not_use_its_API_token_for_anonymous_sidecar_callers()
    {
        await using var portal = await PortalUnderTest.StartAsync("--Portal:ApiToken=clients-secret", "--Portal:AllowAnonymous=true");
        using var rejected = await SendAsync(portal, "GET", "/v1/cart", Caller);
        using var own = await SendAsync(portal, "GET", "/v1/cart");
        Assert.Equal(HttpStatusCode.Forbidden, rejected.StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, own.StatusCode);
    }

    [Fact]
    public async Task Sidecar_callers_must_authenticate_if_the_portal_has_a_token()
    {
        await using var portal = await PortalUnderTest.StartAsync(Token);
        using var anonymous = await SendAsync(portal, "POST", HubPath, Caller);
        using var authenticated = await SendAsync(portal, "POST", HubPath, Caller, "Authorization: Bearer operators-secret");
        Assert.Equal(HttpStatusCode.Unauthorized, anonymous.StatusCode);
        Assert.Equal(HttpStatusCode.OK, authenticated.StatusCode);
    }

    [Theory]
    [InlineData("", HttpStatusCode.ServiceUnavailable)]
    [InlineData("dapr-caller-app-id: shop", HttpStatusCode.Unauthorized)]
    [InlineData("dapr-caller-app-id: shop|dapr-api-token: wrong", HttpStatusCode.Unauthorized)]
    [InlineData("dapr-caller-app-id: shop|dapr-api-token: right", HttpStatusCode.ServiceUnavailable)]
    [Trait("Tier", "CI")]
    public async Task Sidecar_calls_require_the_app_token(string headers, HttpStatusCode expected)
    {
        await using var portal = await PortalUnderTest.StartAsync(AppToken);
        using var response = await SendAsync(portal, "GET", "/v1/cart", headers.Split('|', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(expected, response.StatusCode);
    }

    private static async Task<HttpResponseMessage> SendAsync(PortalUnderTest portal, string method, string path, params string[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        foreach (var header in headers)
        {
            var parts = header.Split(": ", 2);
            request.Headers.TryAddWithoutValidation(parts[0], parts[1]);
        }

        return await portal.Http.SendAsync(request);
    }
}
