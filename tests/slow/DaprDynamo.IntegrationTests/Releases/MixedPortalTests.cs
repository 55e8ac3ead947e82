using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Checks that a portal can monitor nodes of another release.</summary>
[Trait("Tier", "Release")]
public sealed class MixedPortalTests
{
    // The character that terminates each message of SignalR's JSON protocol.
    private const char Separator = '\u001e';

    [Fact]
    public async Task Portal_of_the_previous_release_shows_request_traces_of_current_nodes()
    {
        var portal = await ReleasedBuilds.PortalAsync(Release.Previous);

        var trace = await TraceRejectedCreateAsync(NodeClusterOptions.CurrentNodeProgram, portal);

        Assert.Equal(nameof(RequestStatus.ConditionFailed), trace.GetProperty("request").GetProperty("status").GetString());
    }

    [Fact]
    public async Task Current_portal_shows_request_traces_of_nodes_of_the_previous_release()
    {
        var trace = await TraceRejectedCreateAsync(await ReleasedNode.GetAsync(Release.Previous), "DaprDynamo.Portal.dll");

        Assert.Equal("lock", trace.Deserialize<TraceMessage>(JsonSerializerOptions.Web)!.Request.Key);
    }

    private static RequestStatus StatusOf(JsonElement trace) => trace.Deserialize<TraceMessage>(JsonSerializerOptions.Web)!.Request.Status;

    /// <summary>
    /// Repeatedly tries to create an existing key through the portal, until the portal's SignalR hub reports a trace of the rejected
    /// request. Returns that trace.
    /// </summary>
    private static async Task<JsonElement> TraceRejectedCreateAsync(IReadOnlyList<string> nodeProgram, string portalAssembly)
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = 1, Program = nodeProgram });
        var node = cluster.Nodes[0].Address;
        await CreateAsync(cluster.Http, node);
        string[] arguments = [$"--Portal:Nodes:0={node}"];
        await using var portal = await PortalProcess.StartAsync(cluster.Http, arguments, environment: null, portalAssembly);

        using var hub = new ClientWebSocket();
        await hub.ConnectAsync(new Uri($"ws://{portal.Address.Authority}{ClusterHubEndpoint.Path}"), CancellationToken.None);
        var watch = $$"""{"protocol":"json","version":1}{{Separator}}{"type":1,"target":"Watch","arguments":["traces"]}{{Separator}}""";
        await hub.SendAsync(Encoding.UTF8.GetBytes(watch), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        var trace = ReceiveRejectionAsync(hub);
        await Poll.UntilAsync(
            async () =>
            {
                await CreateAsync(cluster.Http, portal.Address);
                return trace.IsCompleted;
            },
            () => $"{portal.Output(30)}\n{cluster.Output(30)}");
        return await trace;
    }

    private static async Task CreateAsync(HttpClient http, Uri address)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(address, "/v1/lock"));
        request.Content = JsonContent.Create(new { value = 1 });
        request.Headers.Add("If-None-Match", "*");
        using var response = await http.SendAsync(request);
    }

    private static async Task<JsonElement> ReceiveRejectionAsync(ClientWebSocket hub)
    {
        while (true)
        {
            using var reader = new StreamReader(WebSocketStream.CreateReadableMessageStream(hub));
            var rejections = (await reader.ReadToEndAsync()).Split(Separator, StringSplitOptions.RemoveEmptyEntries)
                .Select(message => JsonElement.Parse(message))
                .Where(message => message.TryGetProperty("target", out _))
                .SelectMany(message => message.GetProperty("arguments")[0].EnumerateArray())
                .Where(trace => StatusOf(trace) is RequestStatus.AlreadyExists or RequestStatus.ConditionFailed)
                .ToList();
            if (rejections is [var first, ..])
            {
                return first;
            }
        }
    }
}
