using System.Net;
using System.Text.Json;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Checks that an admin request which the node cannot execute gets an error status and a message that explains why.</summary>
public sealed class AdminRejectionTests
{
    [Theory]
    [InlineData("GET", "/admin/plan?rebalance=true")]
    [InlineData("GET", "/admin/plan?join=node-6")]
    [InlineData("POST", "/admin/rebalance")]
    [InlineData("POST", "/admin/members/node-2/remove")]
    [Trait("Tier", "CI")]
    public async Task Node_that_has_not_joined_a_cluster_rejects_membership_changes_with_409(string method, string path)
    {
        await using var unjoined = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:Seeds:0"] = $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}" });

        var (status, detail) = await SendAsync(unjoined, method, path);

        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Empty((await unjoined.Http.GetFromJsonAsync<MembersResponse>("/admin/members"))!.Members);
        Assert.Matches("^(The node has just started|No seed has joined a cluster yet)", detail);
    }

    [Fact]
    public async Task Removal_of_an_unknown_member_is_rejected()
    {
        await using var node = await TestNode.StartAsync();

        Assert.Equal(
            (HttpStatusCode.NotFound, "Unknown member node-9."),
            await SendAsync(node, "POST", "/admin/members/node-9/remove"));
        Assert.Equal(
            (HttpStatusCode.Conflict, "node-1 cannot remove itself. Send POST /admin/leave instead."),
            await SendAsync(node, "POST", "/admin/members/node-1/remove"));
    }

    private static async Task<(HttpStatusCode Status, string? Detail)> SendAsync(TestNode node, string method, string path)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        using var response = await node.Http.SendAsync(request);
        return (response.StatusCode, (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("detail").GetString());
    }
}
