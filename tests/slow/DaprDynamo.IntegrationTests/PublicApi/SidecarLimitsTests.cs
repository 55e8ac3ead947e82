using System.Net;
using System.Text.Json;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.PublicApi;

/// <summary>Checks that the fake sidecar enforces the same limits as a real one: the API token and the maximum body size.</summary>
[Trait("Tier", "Release")]
public sealed class SidecarLimitsTests
{
    private const int MaxBodySizeBytes = 64 * 1024 * 1024;

    [Theory]
    [InlineData(null)]
    [InlineData("wrong")]
    public async Task Call_without_the_sidecars_token_is_rejected(string? token)
    {
        Needs.Consul();
        await using var app = await BodyLengthApp.StartAsync();
        using var client = new HttpClient();
        if (token is not null)
        {
            client.DefaultRequestHeaders.Add("dapr-api-token", token);
        }

        using var rejected = await client.GetAsync(app.InvokeUrl);
        using var health = await client.GetAsync(new Uri(app.InvokeUrl, "/v1.0/healthz/outbound"));

        Assert.Equal((HttpStatusCode.Unauthorized, "text/plain"), (rejected.StatusCode, rejected.Content.Headers.ContentType?.MediaType));
        Assert.Equal("invalid api token", (await rejected.Content.ReadAsStringAsync()).Trim());
        Assert.True(health.IsSuccessStatusCode);
    }

    [Fact]
    public async Task Body_with_too_large_a_Content_Length_is_rejected()
    {
        Needs.Consul();
        await using var app = await BodyLengthApp.StartAsync();
        using var fits = new ByteArrayContent(new byte[MaxBodySizeBytes]);
        using var tooLong = new ByteArrayContent(new byte[MaxBodySizeBytes + 1]);

        using var accepted = await app.Http.PostAsync(app.InvokeUrl, fits);
        using var rejected = await app.Http.PostAsync(app.InvokeUrl, tooLong);

        Assert.Equal($"{MaxBodySizeBytes}", await accepted.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.InternalServerError, rejected.StatusCode);
        var error = JsonElement.Parse(await rejected.Content.ReadAsStringAsync());
        Assert.Equal("ERR_DIRECT_INVOKE", error.GetProperty("errorCode").GetString());
        Assert.Contains("stream too large", error.GetProperty("message").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sidecar_truncates_a_chunked_body_that_exceeds_its_size_limit()
    {
        Needs.Consul();
        await using var app = await BodyLengthApp.StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Post, app.InvokeUrl)
        {
            Content = new ByteArrayContent(new byte[MaxBodySizeBytes + 1]),
        };
        request.Headers.TransferEncodingChunked = true;

        using var response = await app.Http.SendAsync(request);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal($"{MaxBodySizeBytes}", await response.Content.ReadAsStringAsync());
    }
}
