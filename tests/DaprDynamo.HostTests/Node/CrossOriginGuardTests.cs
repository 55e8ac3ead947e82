using System.Net;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Transport.Carriers;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests a node's protection against requests that other websites make through a browser (CSRF and DNS rebinding).</summary>
public sealed class CrossOriginGuardTests(SharedHosts hosts) : IClassFixture<SharedHosts>
{
    private const string BothTokens = "Dynamo:ClusterToken=a|Dynamo:ApiToken=b";
    private const string AnonymousPublicAccess = "urls=http://127.0.0.1:0;http://0.0.0.0:0|Dynamo:AllowAnonymous=true";

    [Theory]
    [InlineData("POST", "/admin/leave", "Origin", "http://evil.example")]
    [InlineData("POST", "/admin/leave", "Origin", "null")]
    [InlineData("POST", "/admin/leave", "Origin", "http://127.0.0.1:1")]
    [InlineData("POST", "/admin/leave", "Sec-Fetch-Site", "cross-site")]
    [InlineData("POST", "/admin/rebalance", "Sec-Fetch-Site", "same-site")]
    [InlineData("POST", "/backups/changes?pause=true", "Origin", "http://evil.example")]
    [InlineData("DELETE", "/v1/cart", "Origin", "http://evil.example")]
    [InlineData("GET", "/v1/cart", "Host", "evil.example")]
    [InlineData("GET", "/v1/../healthz/live", "Host", "evil.example")]
    [InlineData("GET", "/admin/keys", "Host", "evil.example:5081")]
    [InlineData("GET", "/telemetry/events", "Host", "evil.example")]
    [InlineData("GET", "/peer", "Host", "evil.example")]
    public async Task Cross_origin_write_or_unknown_host_name_is_rejected(string method, string path, string header, string value)
    {
        var node = await GetReadyNodeAsync("");

        using var response = await SendAsync(node, method, path, header, value);

        Assert.Equal(
            (HttpStatusCode.Forbidden, "application/problem+json"), (response.StatusCode, response.Content.Headers.ContentType?.MediaType));
        var problem = JsonElement.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal(ProblemTypes.Forbidden, problem.GetProperty("type").GetString());
    }

    [Theory]
    [InlineData("", "DELETE", "Sec-Fetch-Site", "same-origin")]
    [InlineData("", "GET", "Origin", "http://evil.example")]
    [InlineData("", "GET", "Host", "localhost:5081")]
    [InlineData("", "GET", "Host", "127.3.2.1")]
    [InlineData("", "GET", "Host", "[::1]:5081")]
    [InlineData("Dynamo:AdvertisedAddress=http://node-1.example:5081", "GET", "Host", "node-1.example:5081")]
    [InlineData("AllowedHosts=db.example;*.db.example", "GET", "Host", "a.db.example")]
    [InlineData("AllowedHosts=db.example", "GET", "Host", "127.0.0.1")]
    public async Task Request_with_an_allowed_host_name_or_origin_is_served(string settings, string method, string header, string value)
    {
        var node = await GetReadyNodeAsync(settings);

        using var response = await SendAsync(node, method, "/v1/cart", header, value);

        Assert.Equal((HttpStatusCode.NotFound, ProblemTypes.NotFound), (response.StatusCode, await TypeOfAsync(response)));
    }

    [Theory]
    [InlineData("node-1:5081", AnonymousPublicAccess, HttpStatusCode.OK)]
    [InlineData("node-1.nodes.shop.svc.cluster.local:5081", AnonymousPublicAccess, HttpStatusCode.OK)]
    [InlineData("node-1.nodes.shop.svc", AnonymousPublicAccess, HttpStatusCode.OK)]
    [InlineData("evil.example:5081", AnonymousPublicAccess, HttpStatusCode.Forbidden)]
    [InlineData("node-1:5081", "", HttpStatusCode.Forbidden)]
    [InlineData("node-1.nodes:5081", "Dynamo:Seeds:0=http://node-1.nodes:5081", HttpStatusCode.OK)]
    public async Task Peer_endpoint_accepts_internal_host_names_only(string name, string settings, HttpStatusCode expected)
    {
        var node = await GetNodeAsync(settings);

        using var response = await SendAsync(node, "GET", PeerPort.Path, "Host", name);

        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("Dynamo:ApiToken=b", "/v1/cart", HttpStatusCode.Unauthorized)]
    [InlineData("Dynamo:ApiToken=b", "/admin/members", HttpStatusCode.Forbidden)]
    [InlineData("Dynamo:ClusterToken=a", "/v1/cart", HttpStatusCode.Forbidden)]
    [InlineData("Dynamo:ClusterToken=a", "/backups/changes", HttpStatusCode.Forbidden)]
    [InlineData("Dynamo:ClusterToken=a", "/admin/members", HttpStatusCode.Unauthorized)]
    [InlineData(BothTokens, "/v1/cart", HttpStatusCode.Unauthorized)]
    [InlineData("", "/healthz/live", HttpStatusCode.OK)]
    [Trait("Tier", "CI")]
    public async Task Host_name_is_not_checked_on_routes_that_require_a_token(string settings, string path, HttpStatusCode expected)
    {
        var node = await GetReadyNodeAsync(settings);

        using var response = await SendAsync(node, "GET", path, "Host", "any.example");

        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("https://shop.example", "https://shop.example")]
    [InlineData("https://evil.example", null)]
    public async Task Allowed_origins_get_CORS_headers(string origin, string? allowed)
    {
        var node = await GetReadyNodeAsync("AllowedOrigins=https://shop.example;https://admin.example");
        using var preflight = new HttpRequestMessage(HttpMethod.Options, "/v1/cart")
        {
            Headers = { { "Origin", origin }, { "Access-Control-Request-Method", "DELETE" } },
        };
        using var sent = new HttpRequestMessage(HttpMethod.Delete, "/v1/cart")
        {
            Headers = { { "Origin", origin }, { "Sec-Fetch-Site", "cross-site" } },
        };

        using var preflightResponse = await node.Http.SendAsync(preflight);
        using var response = await node.Http.SendAsync(sent);

        Assert.Equal(
            allowed, preflightResponse.Headers.TryGetValues("Access-Control-Allow-Origin", out var origins) ? origins.Single() : null);
        Assert.Equal(allowed is null ? HttpStatusCode.Forbidden : HttpStatusCode.NotFound, response.StatusCode);
    }

    private static async Task<string?> TypeOfAsync(HttpResponseMessage response) =>
        JsonElement.Parse(await response.Content.ReadAsStringAsync()).GetProperty("type").GetString();

    private static async Task<HttpResponseMessage> SendAsync(TestNode node, string method, string path, string header, string value)
    {
        // Disable canonicalization, which would remove "/.." from the path before it is sent.
        var address = new Uri(
            node.Address.GetLeftPart(UriPartial.Authority) + path,
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(new HttpMethod(method), address);
        request.Headers.TryAddWithoutValidation(header, value);
        return await node.Http.SendAsync(request);
    }

    private static Dictionary<string, string?> ParseSettings(string settings) =>
        settings.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(part => part.Split('=', 2))
            .ToDictionary(part => part[0], part => (string?)part[1]);

    private Task<TestNode> GetNodeAsync(string settings) =>
        hosts.GetOrStartAsync(settings, () => TestNode.StartAsync(ParseSettings(settings)));

    private async Task<TestNode> GetReadyNodeAsync(string settings)
    {
        var node = await GetNodeAsync(settings);
        await node.WaitUntilReadyAsync();
        return node;
    }
}
