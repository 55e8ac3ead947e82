using System.Collections.Concurrent;
using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Tests how the client discovers the cluster's nodes with <c>GET /nodes</c>.</summary>
public sealed class DiscoveryTests
{
    [Fact]
    public async Task Discovered_nodes_keep_the_namespace_of_the_configured_app_id()
    {
        var nodes = new ScriptedNodes();
        var client = new DaprDynamoClient(new HttpClient(nodes), new() { Nodes = ["n1.store"] });

        await Poll.UntilAsync(
            async () =>
            {
                await client.GetAsync<int>("cart");
                return nodes.Sent[^1] == "n2.store GET";
            },
            () => $"Reads go to {nodes.Sent[^1]}.");

        Assert.All(nodes.DiscoveryRequests, node => Assert.EndsWith(".store", node, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Rejected_discovery_is_logged_with_the_reason()
    {
        var logger = new FakeLogger<DaprDynamoClient>();
        var services = new ServiceCollection().AddSingleton<ILogger<DaprDynamoClient>>(logger);
        var client = services.AddDaprDynamoClient(options => options.Nodes = ["node-1"]);
        client.ConfigurePrimaryHttpMessageHandler(() => new StubHandler(request =>
            request.RequestUri!.AbsolutePath.EndsWith(KeyApi.NodesPath, StringComparison.Ordinal)
                ? ScriptedNodes.CreateResponse(HttpStatusCode.Forbidden, """{"errorCode":"ERR_DIRECT_INVOKE","message":"access denied"}""")
                : ScriptedNodes.Problem(404, ProblemTypes.NotFound)));
        await using var provider = services.BuildServiceProvider();

        await provider.GetRequiredService<DaprDynamoClient>().GetAsync<int>("cart");
        await Poll.UntilAsync(() => logger.Warnings().Count > 0, () => "Nothing is logged.");

        Assert.Matches("GET /nodes at node-1 .* 403.* access denied", Assert.Single(logger.Warnings()));
    }

    [Fact]
    public async Task Every_kind_of_request_sends_the_client_version_header()
    {
        var versions = new ConcurrentDictionary<string, string?>();
        var handler = new StubHandler(request =>
        {
            versions[request.RequestUri!.AbsolutePath] = request.Headers.TryGetValues(ClientVersion.HeaderName, out var values)
                ? values.Single()
                : null;
            return ScriptedNodes.Problem(401, ProblemTypes.Unauthorized);
        });
        var client = new DaprDynamoClient(new HttpClient(handler), new() { Nodes = ["http://n1"] });

        await Assert.ThrowsAsync<DaprDynamoUnauthorizedException>(() => client.GetAsync<int>("cart"));
        await Assert.ThrowsAsync<DaprDynamoUnauthorizedException>(() => client.GetWatchPositionAsync());
        await Poll.UntilAsync(
            () => versions.ContainsKey(KeyApi.NodesPath), () => $"The nodes are not requested. Paths: {string.Join(", ", versions.Keys)}");

        Assert.Equal(Enumerable.Repeat(ClientVersion.Current, 3), versions.Values);
    }
}
