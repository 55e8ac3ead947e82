using System.Net;
using DaprDynamo.Portal.Access;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

public sealed class ConnectionCheckTests
{
    [Fact]
    public async Task Connection_check_that_reaches_another_portal_instance_gets_409_and_a_warning()
    {
        var time = new FakeTimeProvider();
        await using var portal = await PortalUnderTest.StartAsync(
            services => services.AddSingleton(provider => ActivatorUtilities.CreateInstance<ConnectionCheck>(provider, time)),
            "--Portal:Token=operators-secret");
        var own = portal.Host.Services.GetRequiredService<ConnectionCheck>().RelativeUrl;
        var other = $"{ConnectionCheck.Path}?instance=other";
        int CountWarnings() => portal.Output.Split("enable sticky sessions").Length - 1;

        Assert.Equal(HttpStatusCode.NoContent, await PostAsync(portal, own));
        Assert.Equal(0, CountWarnings());
        Assert.Equal(HttpStatusCode.Conflict, await PostAsync(portal, other));
        Assert.Equal(HttpStatusCode.Conflict, await PostAsync(portal, other));
        Assert.Equal(1, CountWarnings());
        time.Advance(ConnectionCheck.WarningInterval);
        await PostAsync(portal, other);
        Assert.Equal(2, CountWarnings());
    }

    [Theory]
    [InlineData("/_blazor/negotiate", null, true)]
    [InlineData("/sign-in", null, true)]
    [InlineData("/sign-in", "cross-site", false)]
    [Trait("Tier", "CI")]
    public async Task Origin_mismatch_error_suggests_a_proxy_fix_except_for_cross_site_requests(
        string path, string? site, bool mentionsHostHeader)
    {
        await using var portal = await PortalUnderTest.StartAsync("--Portal:Token=operators-secret");
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Headers = { Host = "portal.test" } };
        request.Headers.Add("Origin", "http://portal.test:8080");
        if (site is not null)
        {
            request.Headers.Add("Sec-Fetch-Site", site);
        }

        using var response = await portal.Http.SendAsync(request);

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        Assert.Equal(
            mentionsHostHeader, (await response.Content.ReadAsStringAsync()).Contains("Host $http_host", StringComparison.Ordinal));
        Assert.Equal(mentionsHostHeader, portal.Output.Contains("http://portal.test:8080", StringComparison.Ordinal));
    }

    private static async Task<HttpStatusCode> PostAsync(PortalUnderTest portal, string url)
    {
        using var response = await portal.Http.PostAsync(url, content: null);
        return response.StatusCode;
    }
}
