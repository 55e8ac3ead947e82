using System.Net;
using DaprDynamo.ServiceDefaults.Health;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace DaprDynamo.HostTests.Node;

public sealed class MajorityReadinessTests
{
    private const string WithMajority = "/healthz/ready?majority=true";

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_without_a_majority_stays_ready_but_fails_the_probe_for_load_balancers()
    {
        await using var cluster = await TestCluster.StartAsync(
            3, new Dictionary<string, string?> { ["Dynamo:ReadQuorum"] = "1", ["Dynamo:Storage"] = "Sqlite" });
        var node = cluster[1];
        await WaitForStatusAsync(node, HttpStatusCode.OK);

        await cluster.StopAsync("node-2");
        await cluster.StopAsync("node-3");

        await WaitForStatusAsync(node, HttpStatusCode.ServiceUnavailable);
        Assert.Equal(HttpStatusCode.OK, await StatusOfAsync(node, "/healthz/ready"));
        Assert.Equal(HttpStatusCode.OK, await StatusOfAsync(node, "/healthz/ready?majority=false"));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusOfAsync(node, "/healthz/ready?majority=yes"));
        await cluster.RestartAsync("node-2");
        await WaitForStatusAsync(node, HttpStatusCode.OK);
    }

    [Fact]
    public async Task Node_that_its_peers_reject_fails_the_majority_check()
    {
        await using var cluster = await TestCluster.StartAsync(2, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });
        await cluster.StopAsync("node-2");

        var node = await cluster.RestartAsync("node-2", settings: new Dictionary<string, string?> { ["Dynamo:ClusterToken"] = "wrong" });
        await Poll.UntilAsync(() => node.Output(100).Contains("cluster token", StringComparison.Ordinal), () => node.Output(30));

        // Run only this check, because the others also fail for a while after a restart.
        var report = await node.Host.Services.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync(check => check.Name == HealthExtensions.Majority);
        Assert.Equal(HealthStatus.Unhealthy, report.Status);
        Assert.Contains("node-1", report.Entries[HealthExtensions.Majority].Description, StringComparison.Ordinal);
    }

    private static Task WaitForStatusAsync(TestNode node, HttpStatusCode status) =>
        Poll.UntilAsync(async () => await StatusOfAsync(node, WithMajority) == status, () => node.Output(30));

    private static async Task<HttpStatusCode> StatusOfAsync(TestNode node, string path)
    {
        using var response = await node.Http.GetAsync(path);
        return response.StatusCode;
    }
}
