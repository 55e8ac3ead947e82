using DaprDynamo.Cluster.Membership;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using Xunit;

namespace DaprDynamo.HostTests.Cluster;

/// <summary>Follows the advice for a node that has created a second cluster.</summary>
[Trait("Tier", "CI")]
public sealed class SecondClusterRemedyTests
{
    [Fact]
    public async Task Older_cluster_reports_the_node_whose_writes_are_then_saved_before_it_rejoins()
    {
        await using var cluster = await TestCluster.BootstrapAsync(
            3, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite", ["Dynamo:Partitions"] = "16" });
        var api = new KeyApi(cluster.Http, cluster[1].Address);
        var seeds = cluster.Nodes.Values.Index()
            .ToDictionary(static node => $"Dynamo:Seeds:{node.Index}", static string? (node) => node.Item.Address.ToString());
        var alone = seeds.Keys.ToDictionary(static name => name, static string? (_) => null);
        alone["Dynamo:CreateCluster"] = "IfNoneFound";
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, string.Join(',', seeds.Values)));
        var backup = Path.Combine(tool.Folder, "second.backup");
        (await api.PostAsync("old", "1")).ShouldBe(201);

        await RestartAsync(withEmptyDisk: true, alone);
        await cluster[1].WaitUntilReadyAsync();
        (await api.PostAsync("new", "2")).ShouldBe(201);
        await RestartAsync(withEmptyDisk: false, new() { ["Dynamo:CreateCluster"] = null });

        await Poll.ForValueAsync(() => api.GetAsync("new"), static response => response.Status == 503, "The node keeps serving.");
        var problem = await tool.WaitForProblemAsync(ClusterProblemKinds.SecondCluster);
        Assert.Equal("node-1", problem.GetProperty("nodeIds")[0].GetString());
        (await api.GetAsync("old")).ShouldBe(503);
        (await tool.RunAsync("get", "old")).ShouldSucceed();

        await RestartAsync(withEmptyDisk: false, alone);
        await cluster[1].WaitUntilReadyAsync();
        (await tool.RunAsync("backup", backup, "--address", cluster[1].Address.ToString())).ShouldSucceed();
        await RestartAsync(withEmptyDisk: true, seeds);
        await cluster[1].WaitUntilReadyAsync();
        (await tool.RunAsync("restore", backup, "--keep-existing")).ShouldSucceed();

        (await api.GetAsync("old")).ShouldHaveValues("1");
        (await api.GetAsync("new")).ShouldHaveValues("2");

        async Task RestartAsync(bool withEmptyDisk, Dictionary<string, string?> settings)
        {
            await cluster.StopAsync("node-1");
            await cluster.RestartAsync("node-1", withEmptyDisk, settings);
        }
    }

    [Fact]
    public async Task First_seed_waits_for_a_majority_of_the_seeds_by_default()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:Seeds:0"] = "node-1=http://127.0.0.1:1",
            ["Dynamo:Seeds:1"] = "node-2=http://127.0.0.1:2",
        });

        await Poll.UntilAsync(() => node.Output(100).Contains("2 seeds", StringComparison.Ordinal), () => node.Output(100));
    }

    [Fact]
    public async Task Node_that_never_creates_a_cluster_needs_seeds_only_with_an_empty_data_directory()
    {
        await using var cluster = await TestCluster.BootstrapAsync(1, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });
        var settings = new Dictionary<string, string?> { ["Dynamo:CreateCluster"] = "Never" };
        await cluster.StopAsync("node-1");

        var member = await cluster.RestartAsync("node-1", withEmptyDisk: false, settings);
        await member.WaitUntilReadyAsync();
        await cluster.StopAsync("node-1");

        await Assert.ThrowsAsync<MembershipOptionsException>(() => cluster.RestartAsync("node-1", withEmptyDisk: true, settings));
    }
}
