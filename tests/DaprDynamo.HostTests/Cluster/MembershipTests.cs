using System.Net;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Cluster;

/// <summary>Tests how nodes leave the cluster, are removed from it and are replaced.</summary>
public sealed class MembershipTests
{
    private const int KeyCount = 200;

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_that_leaves_on_shutdown_hands_over_its_data_and_can_rejoin()
    {
        await using var cluster = await StartAsync(3);
        await cluster.JoinAsync(4, new Dictionary<string, string?> { ["Dynamo:LeaveOnShutdown"] = "true" });
        await WriteAllAsync(cluster);

        await cluster.StopAsync("node-4");

        var left = await RecordOfAsync(cluster, "node-4");
        Assert.Equal((MemberState.Left, false), (left.State, left.IsRemoved));
        await ReadAllAsync(cluster);

        await cluster.RestartAsync("node-4", settings: new Dictionary<string, string?> { ["Dynamo:LeaveOnShutdown"] = "false" });
        await cluster.WaitForStableRingAsync();
        await ReadAllAsync(cluster);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Removed_node_rejoins_only_with_an_empty_disk()
    {
        await using var cluster = await StartAsync(5);
        await WriteAllAsync(cluster);

        var (early, reason) = await PostAsync(cluster, "/admin/members/node-2/remove");
        Assert.True(early == HttpStatusCode.Conflict && reason.Contains("is still responding", StringComparison.Ordinal), reason);
        await cluster.StopAsync("node-2");
        await Poll.UntilAsync(
            async () =>
            {
                var response = await PostAsync(cluster, "/admin/members/node-2/remove");
                reason = response.Body;
                return response.Status == HttpStatusCode.Accepted;
            },
            () => reason);
        await cluster.WaitForStableRingAsync();
        await ReadAllAsync(cluster);

        var removed = await cluster.RestartAsync("node-2");
        await Poll.UntilAsync(
            async () => (await removed.Http.GetFromJsonAsync<MembersResponse>("/admin/members"))!
                .Trouble?.Contains("was removed", StringComparison.Ordinal) == true,
            () => removed.Output(40));
        var response = await new KeyApi(cluster.Http, removed.Address).GetAsync("key/1");
        Assert.Equal((503, "1"), (response.Status, response.Headers["Retry-After"]));

        await cluster.StopAsync("node-2");
        await ReadAllAsync(cluster);
        await cluster.RestartAsync("node-2", withEmptyDisk: true);
        await cluster.WaitForStableRingAsync();
        await ReadAllAsync(cluster);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task New_node_replaces_a_dead_one_and_takes_its_tokens()
    {
        await using var cluster = await StartAsync(4);
        await WriteAllAsync(cluster);
        await cluster.StopAsync("node-3");

        await cluster.JoinAsync(9, new Dictionary<string, string?> { ["Dynamo:Replaces"] = "node-3" });

        var replacement = await RecordOfAsync(cluster, "node-9");
        var dead = await RecordOfAsync(cluster, "node-3");
        Assert.Equal((MemberState.Ready, "node-3"), (replacement.State, replacement.Replaces));
        Assert.Equal((MemberState.Left, true), (dead.State, dead.IsRemoved));
        await ReadAllAsync(cluster);
    }

    [Fact]
    public async Task Last_node_cannot_leave()
    {
        await using var cluster = await StartAsync(1);

        var (status, body) = await PostAsync(cluster, "/admin/leave");

        Assert.True(status == HttpStatusCode.Conflict && body.Contains("last member", StringComparison.Ordinal), body);
    }

    private static Task<TestCluster> StartAsync(int nodes) =>
        TestCluster.StartAsync(nodes, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite", ["Dynamo:DownAfterSeconds"] = "1" });

    private static async Task<MemberResponse> RecordOfAsync(TestCluster cluster, string nodeId) =>
        (await cluster[1].Http.GetFromJsonAsync<MembersResponse>("/admin/members"))!.Members.Single(member => member.NodeId == nodeId);

    private static async Task<(HttpStatusCode Status, string Body)> PostAsync(TestCluster cluster, string path)
    {
        using var response = await cluster[1].Http.PostAsync(path, content: null);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task WriteAllAsync(TestCluster cluster)
    {
        foreach (var number in Enumerable.Range(0, KeyCount))
        {
            (await ApiOf(cluster, number).PostAsync($"key/{number}", $"{number}")).ShouldBeJson(201);
        }
    }

    /// <summary>Reads all keys through the nodes in turn.</summary>
    private static async Task ReadAllAsync(TestCluster cluster)
    {
        foreach (var number in Enumerable.Range(0, KeyCount))
        {
            (await ApiOf(cluster, number).GetAsync($"key/{number}")).ShouldHaveValues($"{number}");
        }
    }

    private static KeyApi ApiOf(TestCluster cluster, int number) =>
        new(cluster.Http, cluster.Nodes.Values.ElementAt(number % cluster.Nodes.Count).Address);
}
