using DaprDynamo.Client;
using DaprDynamo.TestKit.Wire;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>
/// Checks that the client sends each write only once. Every write must have a body, because .NET resends a request without one if a pooled
/// connection closes before the response.
/// </summary>
public sealed class SingleRequestTests
{
    [Fact]
    public async Task Delete_without_a_response_is_sent_once()
    {
        await using var node = new DyingServer("""{"value":[1],"clock":"c"}""");
        using var http = new HttpClient();
        var client = new DaprDynamoClient(http, new DaprDynamoClientOptions { BaseAddress = node.Address });
        await client.GetAsync<int>("cart");

        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => client.DeleteAsync("cart"));

        Assert.Equal("DELETE /v1/cart", Assert.Single(node.NonGetRequests));
    }

    [Fact]
    public async Task Admin_request_without_a_response_is_sent_once()
    {
        await using var server = new DyingServer("""{"members":[],"viewDigest":"d","epoch":1}""");
        using var admin = new DaprDynamoAdminClient(new SocketsHttpHandler());
        var node = new NodeAddress("node-1", server.Address);
        await admin.ReadMembersAsync(node);

        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => admin.RebalanceAsync(node));

        Assert.Equal("POST /admin/rebalance", Assert.Single(server.NonGetRequests));
    }
}
