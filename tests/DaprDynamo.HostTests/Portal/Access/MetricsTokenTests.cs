using System.ComponentModel.DataAnnotations;
using System.Net;
using DaprDynamo.Portal.Configuration;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

public sealed class MetricsTokenTests
{
    [Theory]
    [InlineData("/metrics", "scrape", HttpStatusCode.OK)]
    [InlineData("/metrics", "operate", HttpStatusCode.OK)]
    [InlineData("/metrics", "view", HttpStatusCode.OK)]
    [InlineData("/metrics", "wrong", HttpStatusCode.Unauthorized)]
    [InlineData("/v1/a", "scrape", HttpStatusCode.Unauthorized)]
    [InlineData("/keys", "scrape", HttpStatusCode.Unauthorized)]
    [InlineData("/hubs/cluster", "scrape", HttpStatusCode.Unauthorized)]
    [Trait("Tier", "CI")]
    public async Task Metrics_token_grants_access_to_metrics_only(string path, string token, HttpStatusCode expected)
    {
        await using var portal = await StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { Authorization = new("Bearer", token) } };

        using var response = await portal.Http.SendAsync(request);

        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task Metrics_token_cannot_sign_in()
    {
        await using var portal = await StartAsync();

        using var signIn = await portal.SignInAsync("scrape");
        using var response = await portal.Http.GetAsync("/metrics");

        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
    }

    [Theory]
    [InlineData("", "scrape", "no effect without Token")]
    [InlineData("operate", "operate", "must differ")]
    [InlineData("operate", "cluster", "must differ")]
    [InlineData("operate", " ", "blank")]
    public void Metrics_token_must_be_non_blank_and_unique_and_requires_an_operator_token(
        string token, string metricsToken, string expected)
    {
        var options = new PortalOptions { Token = token, ClusterToken = "cluster", MetricsToken = metricsToken };

        var problem = Assert.Single(options.Validate(new ValidationContext(options)), each => each.MemberNames.Contains("MetricsToken"));

        Assert.Contains(expected, problem.ErrorMessage, StringComparison.Ordinal);
    }

    private static Task<PortalUnderTest> StartAsync() =>
        PortalUnderTest.StartAsync("--Portal:Token=operate", "--Portal:ViewerToken=view", "--Portal:MetricsToken=scrape");
}
