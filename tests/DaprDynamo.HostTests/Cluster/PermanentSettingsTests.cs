using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.Node.Hosting;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Cluster;

/// <summary>Restarts nodes with other values of the settings that are fixed when a cluster is created.</summary>
public sealed class PermanentSettingsTests
{
    [Theory]
    [InlineData("Dynamo:Replicas", "5", "3")]
    [InlineData("Dynamo:ClusterName", "renamed", "daprdynamo")]
    [InlineData("Dynamo:Partitions", "64", "256")]
    [Trait("Tier", "CI")]
    public async Task Member_starts_only_with_the_value_that_its_cluster_was_created_with(string setting, string changed, string original)
    {
        await using var cluster = await StartAsync(2);
        (await ApiOf(cluster, 1).PostAsync("key", "1")).ShouldBeJson(201);
        await cluster.StopAsync("node-1");
        await cluster.StopAsync("node-2");

        foreach (var nodeId in (string[])["node-1", "node-2"])
        {
            var failure = await Assert.ThrowsAsync<StoreMismatchException>(() => RestartAsync(cluster, nodeId, setting, changed));
            Assert.Contains($"Set {setting} to {original}", failure.Message, StringComparison.Ordinal);
            await RestartAsync(cluster, nodeId, setting, original);
        }

        await Task.WhenAll(cluster.Nodes.Values.Select(node => node.WaitUntilReadyAsync()));
        (await ApiOf(cluster, 2).GetAsync("key")).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Only_member_changes_the_number_of_replicas_until_another_node_joins()
    {
        await using var cluster = await StartAsync(1);
        await RestartAsync(cluster, "node-1", "Dynamo:Replicas", "5");
        await cluster.JoinAsync(2, new Dictionary<string, string?> { ["Dynamo:Replicas"] = "5" });

        await Assert.ThrowsAsync<StoreMismatchException>(() => RestartAsync(cluster, "node-1", "Dynamo:Replicas", "3"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Departed_node_rejoins_with_the_value_that_the_last_member_has_changed_to()
    {
        await using var cluster = await StartAsync(2);
        using var leave = await cluster[2].Http.PostAsync("/admin/leave", content: null);
        leave.EnsureSuccessStatusCode();
        await cluster.WaitUntilLeftAsync("node-2");
        await cluster.StopAsync("node-2");
        await RestartAsync(cluster, "node-1", "Dynamo:Replicas", "5");

        await RestartAsync(cluster, "node-2", "Dynamo:Replicas", "5");

        await cluster.WaitForStableRingAsync();
        await Assert.ThrowsAsync<StoreMismatchException>(() => RestartAsync(cluster, "node-2", "Dynamo:Replicas", "3"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Folder_of_an_earlier_release_adopts_only_a_value_that_the_other_members_accept()
    {
        await using var cluster = await StartAsync(2);
        var saved = await ReadMembershipAsync(cluster[2]);
        await StoreOf(cluster[2]).WriteMetadataAsync(
            SavedMembership.MetadataName, SavedMembership.Encode("node-2", saved.ClusterId, saved.Members, false), CancellationToken.None);

        var mistyped = await RestartAsync(cluster, "node-2", "Dynamo:Replicas", "5");
        await Poll.UntilAsync(() => mistyped.Output(100).Contains("Q256/N3", StringComparison.Ordinal), () => mistyped.Output(30));
        var corrected = await RestartAsync(cluster, "node-2", "Dynamo:Replicas", "3");
        await Poll.UntilAsync(async () => (await ReadMembershipAsync(corrected)).Settings is not null, () => corrected.Output(30));

        await Assert.ThrowsAsync<StoreMismatchException>(() => RestartAsync(cluster, "node-2", "Dynamo:Replicas", "5"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Wiped_node_with_another_value_rejoins_after_the_value_is_corrected()
    {
        await using var cluster = await StartAsync(2);
        await cluster.StopAsync("node-1");

        var wiped = await cluster.RestartAsync(
            "node-1", withEmptyDisk: true, new Dictionary<string, string?> { ["Dynamo:Replicas"] = "5" });
        await Poll.UntilAsync(
            async () => (await MembersAsync(wiped)).Trouble?.Contains("Q256/N5", StringComparison.Ordinal) == true, () => wiped.Output(30));
        var corrected = await RestartAsync(cluster, "node-1", "Dynamo:Replicas", "3");
        await corrected.WaitUntilReadyAsync();

        Assert.Equal((await MembersAsync(cluster[2])).Formation, (await MembersAsync(corrected)).Formation);
    }

    private static Task<TestCluster> StartAsync(int nodes) =>
        TestCluster.BootstrapAsync(nodes, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });

    private static async Task<TestNode> RestartAsync(TestCluster cluster, string nodeId, string setting, string value)
    {
        await cluster.StopAsync(nodeId);
        return await cluster.RestartAsync(nodeId, settings: new Dictionary<string, string?> { [setting] = value });
    }

    private static KeyApi ApiOf(TestCluster cluster, int number) => new(cluster.Http, cluster[number].Address);

    private static IRecordStore StoreOf(TestNode node) => node.Host.Services.GetRequiredService<RunningNode>().Store;

    private static async Task<SavedMembership> ReadMembershipAsync(TestNode node) =>
        (await SavedMembership.ReadAsync(StoreOf(node), "node-2", CancellationToken.None))!;

    private static async Task<MembersResponse> MembersAsync(TestNode node) =>
        (await node.Http.GetFromJsonAsync<MembersResponse>("/admin/members"))!;
}
