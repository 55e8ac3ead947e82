using System.Net.Http.Json;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>
/// Checks that a portal can monitor nodes of another release, and that its SignalR hub relays their events in a form that the oldest client
/// can read.
/// </summary>
[Trait("Check", "Release")]
public sealed class MixedPortalTests
{
    // The character that terminates each message of SignalR's JSON protocol.
    private const char Separator = '\u001e';

    private static readonly Release Oldest = Release.All[0];

    [Theory]
    [InlineData("0.1.0", RequestStatus.AlreadyExists)]
    [InlineData("0.3.0", RequestStatus.ConditionFailed)]
    [InlineData("0.4.0", RequestStatus.ConditionFailed)]
    [InlineData("0.5.0", RequestStatus.ConditionFailed)]
    [InlineData("0.6.0", RequestStatus.ConditionFailed)]
    public async Task Released_portal_shows_request_traces_of_current_nodes(string version, RequestStatus expected)
    {
        var portal = await ReleasedBuilds.PortalAsync(Release.Of(version));

        var trace = await TraceRejectedCreateAsync(NodeClusterOptions.CurrentNodeProgram, portal);

        Assert.Equal(expected, StatusOf(trace));
    }

    [Fact]
    public async Task Current_portal_shows_request_traces_of_nodes_of_the_previous_release()
    {
        var trace = await TraceRejectedCreateAsync(await ReleasedNode.GetAsync(Release.Previous), "DaprDynamo.Portal.dll");

        Assert.Equal(RequestStatus.ConditionFailed, StatusOf(trace));
        var oldType = ReleasedPackages.Of(Oldest).Contracts.GetType(typeof(TraceMessage).FullName!, throwOnError: true)!;
        var oldTrace = trace.Deserialize(oldType, JsonSerializerOptions.Web)!;
        Assert.Contains("Status = AlreadyExists", oldTrace.ToString(), StringComparison.Ordinal);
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
