using System.Net;
using System.Net.Http.Headers;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node;

public sealed class NodesEndpointTests
{
    [Fact]
    public async Task Node_list_requires_only_the_API_token_and_supports_If_None_Match()
    {
        await using var node = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "clients", ["Dynamo:ClusterToken"] = "nodes" });
        Assert.Equal(HttpStatusCode.Unauthorized, (await node.Http.GetAsync(new Uri(KeyApi.NodesPath, UriKind.Relative))).StatusCode);
        node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", "clients");

        var response = await node.Http.GetAsync(new Uri(KeyApi.NodesPath, UriKind.Relative));
        var nodeList = (await response.Content.ReadFromJsonAsync<NodesResponse>())!;

        Assert.Equal("node-1", Assert.Single(nodeList.Nodes).NodeId);
        Assert.Equal(
            (256, 0), (nodeList.Replicas.Count, Assert.Single(nodeList.Replicas.SelectMany(static replicas => replicas).Distinct())));
        node.Http.DefaultRequestHeaders.IfNoneMatch.Add(response.Headers.ETag!);
        Assert.Equal(HttpStatusCode.NotModified, (await node.Http.GetAsync(new Uri(KeyApi.NodesPath, UriKind.Relative))).StatusCode);
    }
}
