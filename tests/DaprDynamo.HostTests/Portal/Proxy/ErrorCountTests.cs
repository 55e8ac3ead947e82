using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Proxy;

/// <summary>Compares the errors that clients get from in-process nodes and portals with those that a portal shows.</summary>
public sealed class ErrorCountTests
{
    private const string NodeToken = "token-of-the-key-api-of-the-nodes";
    private const string PortalToken = "token-of-the-operators-of-the-portal";
    private const string ViewerToken = "token-of-the-viewers-of-the-portal";
    private const string StrongRead = "/v1/cart?consistency=strong";

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Portal_shows_each_error_that_a_client_got_exactly_once()
    {
        await using var cluster = await TestCluster.StartAsync(
            2, new Dictionary<string, string?> { ["Dynamo:ApiToken"] = NodeToken, ["Dynamo:RequestTimeoutMs"] = "300" });
        var node = cluster[1].Address;
        string[] arguments = [$"--Portal:Nodes:0={node}", $"--Portal:ApiToken={NodeToken}", $"--Portal:Token={PortalToken}"];
        await using var portal = await TestPortal.StartAsync([.. arguments, $"--Portal:ViewerToken={ViewerToken}"]);
        await using var otherPortal = await TestPortal.StartAsync(arguments);
        await ErrorLedger.WaitUntilPolledAsync(portal, nodeCount: 2);
        using var ledger = new ErrorLedger();

        // The guards of a node and of the portal reject requests.
        Assert.Equal(401, await ledger.SendAsync(node, HttpMethod.Get, "/v1"));
        Assert.Equal(401, await ledger.SendAsync(portal.Address, HttpMethod.Get, "/v1"));
        Assert.Equal(403, await ledger.SendAsync(portal.Address, HttpMethod.Delete, "/v1/cart", token: ViewerToken));

        // Without a majority, the remaining node fails strong reads: directly, through this portal and through another one.
        await cluster.StopAsync("node-2");
        Assert.True(await ledger.SendAsync(node, HttpMethod.Get, StrongRead, token: NodeToken) >= 500);
        Assert.True(await ledger.SendAsync(portal.Address, HttpMethod.Get, StrongRead, token: PortalToken) >= 500);
        Assert.True(await ledger.SendAsync(otherPortal.Address, HttpMethod.Get, StrongRead, token: PortalToken) >= 500);
        await ledger.WaitUntilShownAsync(portal);
        Assert.Equal("401: 1, 403: 1", ErrorLedger.Describe(ErrorLedger.ShownBy(portal, NodeStep.PortalId)));
        var operations = ErrorLedger.ActivityOf(portal).CountersSinceNodeStart.Operations;
        Assert.Equal((2, 1, 3), (operations["list"].Rejected, operations["delete"].Rejected, operations["strongGet"].Failures));

        // Without any node, the portal fails requests itself.
        await cluster.StopAsync("node-1");
        Assert.True(await ledger.SendAsync(portal.Address, HttpMethod.Get, "/v1/cart", token: PortalToken) >= 500);
        await ledger.WaitUntilShownAsync(portal);
        Assert.Equal(["node-2", "node-1"], ErrorLedger.ActivityOf(portal).UnknownIntervals.Select(interval => interval.NodeId));
    }

    [Fact]
    public async Task Failover_hides_an_error_and_the_rate_limit_counts_as_the_portal()
    {
        await using var overloaded = await ScriptedNode.StartAsync(context => FailAsync(context, 503, ProblemTypes.Overloaded));
        await using var healthy = await ScriptedNode.StartAsync(context => Task.CompletedTask);
        await using var portal = await TestPortal.StartAsync(
        [
            $"--Portal:Nodes:0={overloaded.Address}", $"--Portal:Nodes:1={healthy.Address}",
            "--Portal:MaxRequestsPerSecond=1", "--Portal:MaxRequestBurst=2",
        ]);
        using var ledger = new ErrorLedger();

        await Poll.UntilAsync(
            async () => await ledger.SendAsync(portal.Address, HttpMethod.Get, "/v1/cart") == 429, ledger.DescribeReceived);

        await ledger.WaitUntilShownAsync(portal);
        Assert.Equal("429: 1", ErrorLedger.Describe(ErrorLedger.ShownBy(portal, NodeStep.PortalId)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Failed_request_of_a_page_counts_as_an_error()
    {
        await using var node = await ScriptedNode.StartAsync(context => FailAsync(context, 507, ProblemTypes.StoreFull));
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={node.Address}"]);

        await Assert.ThrowsAnyAsync<DaprDynamoException>(
            () => portal.Host.Services.GetRequiredService<PortalKeys>().Client.DeleteAsync("cart"));

        await Poll.UntilAsync(() => ErrorLedger.ShownBy(portal).Count > 0, () => portal.Output(30));
        Assert.Equal("507: 1", ErrorLedger.Describe(ErrorLedger.ActivityOf(portal).PortalCounters.Operations["delete"].ErrorsByStatus));
    }

    private static Task FailAsync(HttpContext context, int status, string type)
    {
        context.Response.StatusCode = status;
        context.Response.Headers.RetryAfter = "1";
        var problem = new { type, title = "Error", status, detail = "The node failed.", traceId = context.TraceIdentifier };
        return context.Response.WriteAsJsonAsync(problem, options: null, "application/problem+json");
    }
}
