using System.Net;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Cluster;

[Trait("Tier", "CI")]
public sealed class ClonedNodeTests
{
    [Fact]
    public async Task Copy_of_a_running_member_does_not_serve_and_status_names_both()
    {
        var settings = new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite", ["Dynamo:Partitions"] = "16" };
        await using var cluster = await TestCluster.StartAsync(2, settings);
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, cluster[1].Address.ToString()));
        using var copy = new TempFolder();
        var directory = cluster[2].Host.Services.GetRequiredService<NodeOptions>().DataDirectory;
        await cluster.StopAsync("node-2");
        foreach (var path in Directory.GetFiles(directory))
        {
            File.Copy(path, Path.Combine(copy.Path, Path.GetFileName(path)));
        }

        await cluster.RestartAsync("node-2");
        await Task.WhenAll(cluster.Nodes.Values.Select(static node => node.WaitUntilReadyAsync()));

        // With port 0, the first claim could name the copy before it has bound a port.
        await using var clone = TestNode.Build(new Dictionary<string, string?>(settings)
        {
            ["urls"] = $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}",
            ["Dynamo:NodeId"] = "node-2",
            ["Dynamo:DataDirectory"] = copy.Path,
            ["Dynamo:LeaveOnShutdown"] = "true",
        });
        await clone.StartAsync();

        var problem = await tool.WaitForProblemAsync(ClusterProblemKinds.DuplicateProcess);
        Assert.Contains(cluster[2].Address.Authority, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Contains(clone.Address.Authority, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        (await new KeyApi(cluster.Http, clone.Address).PostAsync("key", "1")).ShouldBe(503);
        (await new KeyApi(cluster.Http, cluster[2].Address).PostAsync("key", "2")).ShouldBe(201);
        foreach (var change in (string[])["leave", "members/node-1/remove?force=true"])
        {
            using var response = await cluster.Http.PostAsync(new Uri(clone.Address, $"/admin/{change}"), content: null);
            Assert.Equal(HttpStatusCode.Conflict, response.StatusCode);
        }

        var admin = clone.Host.Services.GetRequiredService<RunningNode>().Node.Admin;
        await clone.Host.StopAsync();
        Assert.False(admin.IsLeaveRequested);
    }
}
