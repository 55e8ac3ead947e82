using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Cluster;

/// <summary>Tests nodes whose seeds are unreachable or belong to a different cluster.</summary>
public sealed class SeedMismatchTests
{
    private const int KeyCount = 50;

    [Fact]
    public async Task Node_waits_for_its_seed_and_then_joins()
    {
        await using var cluster = await StartAsync(1);
        await cluster.StopAsync("node-1");

        var waiting = await cluster.AddAsync(2);

        await ShouldReportErrorAsync(waiting, "No seed has joined a cluster");
        await cluster.RestartAsync("node-1");
        await cluster.WaitForStableRingAsync();
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_with_other_cluster_settings_is_rejected_with_a_reason()
    {
        await using var cluster = await StartAsync(1);

        var another = await cluster.AddAsync(2, new Dictionary<string, string?> { ["Dynamo:ClusterName"] = "another" });
        var otherPartitions = await cluster.AddAsync(3, new Dictionary<string, string?> { ["Dynamo:Partitions"] = "128" });
        var otherReplicas = await cluster.AddAsync(4, new Dictionary<string, string?> { ["Dynamo:Replicas"] = "2" });

        await ShouldReportErrorAsync(another, "another/Q256/N3");
        await ShouldReportErrorAsync(otherPartitions, "daprdynamo/Q128/N3");
        await ShouldReportErrorAsync(otherReplicas, "daprdynamo/Q256/N2");
        Assert.Single((await MembersAsync(cluster[1])).Members);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Separately_created_clusters_with_the_same_name_reject_each_other()
    {
        await using var cluster = await StartAsync(3);
        foreach (var number in Enumerable.Range(0, KeyCount))
        {
            (await new KeyApi(cluster.Http, cluster[1 + (number % 3)].Address).PostAsync($"key/{number}", $"{number}")).ShouldBeJson(201);
        }

        // Restart node-3 with an empty disk and with itself as the only reachable seed. It then creates a second cluster, at an address
        // that the original cluster still lists as a member.
        var address = cluster[3].Address.GetLeftPart(UriPartial.Authority);
        await cluster.StopAsync("node-3");
        var separateNode = await cluster.RestartAsync("node-3", withEmptyDisk: true, new Dictionary<string, string?>
        {
            ["Dynamo:Seeds:0"] = $"node-3={address}",
            ["Dynamo:Seeds:1"] = "http://127.0.0.1:1",
            ["Dynamo:Seeds:2"] = "http://127.0.0.1:2",
            ["Dynamo:CreateCluster"] = "IfNoneFound",
        });

        await Poll.UntilAsync(
            () => cluster[1].Output(200).Contains("different cluster with the same name", StringComparison.Ordinal),
            () => cluster.Output(60));
        Assert.Single((await MembersAsync(separateNode)).Members);
        Assert.Equal(3, (await MembersAsync(cluster[1])).Members.Count);
        foreach (var number in Enumerable.Range(0, KeyCount))
        {
            (await new KeyApi(cluster.Http, cluster[1 + (number % 2)].Address).GetAsync($"key/{number}")).ShouldHaveValues($"{number}");
        }
    }

    private static Task<TestCluster> StartAsync(int nodes) =>
        TestCluster.BootstrapAsync(
            nodes, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite", ["Dynamo:DownAfterSeconds"] = "1" });

    private static async Task<MembersResponse> MembersAsync(TestNode node) =>
        (await node.Http.GetFromJsonAsync<MembersResponse>("/admin/members"))!;

    private static Task ShouldReportErrorAsync(TestNode node, string error) => Poll.UntilAsync(
        async () => (await MembersAsync(node)).Trouble?.Contains(error, StringComparison.Ordinal) == true,
        () => node.Output(40));
}
