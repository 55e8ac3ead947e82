using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.Portal.Live;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.IntegrationTests.PublicApi;

/// <summary>
/// Tests what is specific to the portal's proxy: it routes each request to a replica and returns the node's response unchanged.
/// </summary>
[Collection(PortalApiCollection.Name)]
public sealed class PortalSurfaceTests(PortalApi target, ITestOutputHelper output) : ApiContract(target, output)
{
    // Headers that can differ between two responses to the same request.
    private static readonly string[] PerResponseHeaders = ["Date", "X-Correlation-Id", "X-Dynamo-Coordinator", "X-Dynamo-Replicas"];

    // Security headers that the portal adds to every response.
    private static readonly string[] PortalSecurityHeaders =
    [
        "Content-Security-Policy", "X-Content-Type-Options", "Referrer-Policy", "X-Frame-Options",
    ];

    [Fact]
    public async Task Request_is_forwarded_to_a_replica_of_the_key()
    {
        var ring = await target.Cluster[1].Http.GetFromJsonAsync<RingResponse>("/admin/ring");

        // Until the portal has loaded the ring and reached every node, it may pick any node.
        var live = target.Portal.Host.Services.GetRequiredService<LiveCluster>();
        await Poll.UntilAsync(
            () => live.Current.Ring?.Digest == ring!.Digest && live.Current.ReachableNodes.Count() == target.Cluster.Nodes.Count,
            () => $"Ring epoch {live.Current.Ring?.Epoch}, reachable: {string.Join(", ", live.Current.ReachableNodes)}");

        for (var i = 0; i < 20; i++)
        {
            var key = NewKey();
            var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);

            // A read is coordinated by the node that receives it, so it shows where the portal sent it.
            var read = (await Api.GetAsync(key)).ShouldHaveValues("1");
            Assert.All([created, read], response => Assert.Equal(PrimaryOf(ring!, key), response.Headers["X-Dynamo-Coordinator"]));
        }
    }

    [Theory]
    [InlineData("GET", "")]
    [InlineData("HEAD", "")]
    [InlineData("PATCH", "")]
    [InlineData("POST", """{"value":1}""")]
    [InlineData("PUT", """{"value":1,"clock":"nonsense"}""")]
    [InlineData("POST", "{")]
    public async Task Response_of_the_node_is_passed_through(string verb, string body)
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");
        var json = body.Length == 0 ? null : body;
        var atNode = await new KeyApi(target.Cluster.Http, target.Cluster[1].Address)
            .SendAsync(new HttpMethod(verb), KeyApi.PathOf(key), json);
        var atPortal = await Api.SendAsync(new HttpMethod(verb), KeyApi.PathOf(key), json);

        Assert.Equal((atNode.Status, WithoutTrace(atNode)), (atPortal.Status, WithoutTrace(atPortal)));
        Assert.Equal(ComparableHeaders(atNode), ComparableHeaders(atPortal));
    }

    [Fact]
    public async Task OpenAPI_document_lists_exactly_what_the_portal_serves()
    {
        var response = (await Api.SendAsync(HttpMethod.Get, "/openapi/v1.json")).ShouldBe(200);

        Assert.Equal(
            ["/healthz/live", "/healthz/ready", "/v1", "/v1/{key}"],
            response.Json.GetProperty("paths").EnumerateObject().Select(path => path.Name).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("/healthz/live")]
    [InlineData("/healthz/ready")]
    public async Task Portal_reports_that_it_is_healthy(string path) => (await Api.SendAsync(HttpMethod.Get, path)).ShouldBe(200);

    private static string PrimaryOf(RingResponse ring, string key) => ring.PreferenceLists[MD5.HashData(Encoding.UTF8.GetBytes(key))[0]][0];

    private static string WithoutTrace(ApiTestResponse response) =>
        response.Body.Length > 0 && response.Json.TryGetProperty("traceId", out var trace)
            ? response.Body.Replace(trace.GetString()!, "", StringComparison.Ordinal)
            : response.Body;

    private static IEnumerable<string> ComparableHeaders(ApiTestResponse response) => response.Headers
        .Where(header => !PerResponseHeaders.Contains(header.Key) && !PortalSecurityHeaders.Contains(header.Key))
        .Select(header => $"{header.Key}: {header.Value}").Order(StringComparer.Ordinal);
}
