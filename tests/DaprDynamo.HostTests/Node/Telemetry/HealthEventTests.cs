using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Hosting;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.Telemetry;

public sealed class HealthEventTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_reports_a_peer_that_stops_responding_but_none_that_has_yet_to_start()
    {
        await using var cluster = await TestCluster.StartAsync(3, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });
        await cluster.StopAsync("node-3");
        await cluster.StopAsync("node-2");
        var node = await cluster.RestartAsync("node-2");
        var admin = node.Host.Services.GetRequiredService<RunningNode>().Node.Admin;
        await Poll.UntilAsync(() => admin.IsSuspect("node-3") && admin.HasEverResponded("node-1"), () => cluster.Output(20));

        await cluster.StopAsync("node-1");

        List<string> suspectIds = [];
        await Poll.UntilAsync(
            async () =>
            {
                var page = await node.Http.GetFromJsonAsync<TelemetryResponse>("/telemetry/events");
                suspectIds = [.. page!.Events.OfType<HealthEvent>().Select(health => health.NodeId)];
                return suspectIds.Contains("node-1");
            },
            () => cluster.Output(20));
        Assert.DoesNotContain("node-3", suspectIds);
    }
}
