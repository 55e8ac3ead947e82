using System.Text.Json.Nodes;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Proxy;

/// <summary>Looks up errors that no node reports by the trace ID in the response that the portal's client got.</summary>
public sealed class ErrorTraceTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Errors_are_found_by_their_ID_although_no_node_reports_them()
    {
        var node = await ScriptedNode.StartAsync(FailAsync);
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={node.Address}"]);
        string relayedId;
        await using (node)
        {
            relayedId = await SendFailingRequestAsync(portal);
        }

        var ownId = await SendFailingRequestAsync(portal);

        var traces = portal.Host.Services.GetRequiredService<TraceLog>();
        await Poll.UntilAsync(() => traces.Current.Count == 2, () => portal.Output(30));
        var relayed = Assert.Single(traces.Find(relayedId));
        var own = Assert.Single(traces.Find(ownId));
        Assert.EndsWith("507 Insufficient Storage, but did not report a trace", TraceDiagnosis.Of(relayed).Text, StringComparison.Ordinal);
        Assert.True(new TraceFilter { NodeId = relayed.Request.Coordinator }.Accepts(relayed));
        Assert.Contains("the portal responded with 50", TraceDiagnosis.Of(own).Text, StringComparison.Ordinal);
        Assert.NotNull(own.Request.Error);
    }

    [Fact]
    public async Task Each_error_of_a_page_is_counted_and_found_by_the_ID_that_the_page_shows()
    {
        await using var portal = await TestPortal.StartAsync([]);
        var keys = portal.Host.Services.GetRequiredService<PortalKeys>();
        var traces = portal.Host.Services.GetRequiredService<TraceLog>();

        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => keys.Client.DeleteAsync("cart/7"));

        // The request that fails is the read with which the client learns the cluster time before its first write.
        var trace = Assert.Single(traces.Find(failure.TraceId!));
        Assert.Equal(("get", "cart/7", "portal", 503), (trace.Operation, trace.Request.Key, trace.Caller, trace.Request.HttpStatus));
        Assert.StartsWith("No node is reachable", trace.Request.Error, StringComparison.Ordinal);
        await Poll.UntilAsync(
            () => ErrorLedger.ActivityOf(portal).PortalCounters.Failures == traces.Current.Count, () => portal.Output(30));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Error_that_a_node_returns_to_a_page_is_found_by_its_ID()
    {
        await using var node = await ScriptedNode.StartAsync(FailAsync);
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={node.Address}"]);
        var keys = portal.Host.Services.GetRequiredService<PortalKeys>();
        var traces = portal.Host.Services.GetRequiredService<TraceLog>();

        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => keys.Client.DeleteAsync("cart"));

        await Poll.UntilAsync(() => traces.Current.Count > 0, () => portal.Output(30));
        Assert.Equal(507, Assert.Single(traces.Find(failure.TraceId!)).Request.HttpStatus);
    }

    [Theory]
    [InlineData("GET", 504)]
    [InlineData("DELETE", 502)]
    public async Task Lost_connection_names_its_node_and_no_timeout(string method, int status)
    {
        await using var node = await ScriptedNode.StartAsync(context =>
        {
            context.Abort();
            return Task.CompletedTask;
        });
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0=node-7={node.Address}"]);
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(new(method), new Uri(portal.Address, "/v1/cart"));

        using var response = await http.SendAsync(request);

        var problem = (await response.Content.ReadFromJsonAsync<ProblemResponse>())!;
        Assert.Equal((status, "node-7"), (problem.Status, Assert.Single(problem.Unresponsive!)));
        Assert.DoesNotContain("time", problem.Detail, StringComparison.Ordinal);
        var traces = portal.Host.Services.GetRequiredService<TraceLog>();
        await Poll.UntilAsync(() => traces.Current.Count > 0, () => portal.Output(30));
        Assert.Equal(["node-7"], Assert.Single(traces.Current).UnresponsiveIds);
    }

    private static async Task<string> SendFailingRequestAsync(TestPortal portal)
    {
        using var http = new HttpClient();
        using var response = await http.DeleteAsync(new Uri(portal.Address, "/v1/cart"));
        return (string)(await response.Content.ReadFromJsonAsync<JsonNode>())!["traceId"]!;
    }

    private static Task FailAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status507InsufficientStorage;
        var traceId = context.Request.Headers.TraceParent.ToString().Split('-')[1];
        var problem = new { type = ProblemTypes.StoreFull, title = "Error", status = 507, detail = "The disk is full.", traceId };
        return context.Response.WriteAsJsonAsync(problem, options: null, "application/problem+json");
    }
}
