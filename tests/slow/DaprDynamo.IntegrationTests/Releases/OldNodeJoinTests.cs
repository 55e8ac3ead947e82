using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Starts new nodes of one release beside a cluster of another, as an outdated deployment would.</summary>
[Trait("Tier", "Release")]
public sealed class OldNodeJoinTests
{
    public static TheoryData<string> Versions => [.. Release.All.Select(release => release.Version)];

    [Fact]
    public async Task Nodes_of_both_releases_join_while_the_upgrade_is_not_final()
    {
        var previous = await ReleasedNode.GetAsync(Release.Previous);
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = 1, Program = previous });
        var client = new DaprDynamoClient(cluster.Http, new DaprDynamoClientOptions { BaseAddress = cluster.Nodes[0].Address });
        await client.OverwriteAsync("key", 7);
        var joiner = cluster.Add("node-2");
        joiner.Program = NodeClusterOptions.CurrentNodeProgram;
        await cluster.StartAllAsync();
        cluster.Add("node-3");
        await cluster.StartAllAsync();

        // A store that this release has created can go back too.
        await joiner.StopAsync();
        joiner.Program = previous;
        await cluster.StartAllAsync();

        Assert.Equal(Enumerable.Repeat(MemberState.Ready, 3), await StatesAsync(cluster));
        Assert.Equal(7, (await client.GetAsync<int>("key", quorum: 3)).Value);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Old_nodes_wait_without_blocking_other_joins_and_join_once_they_are_upgraded(string version)
    {
        var oldProgram = await ReleasedNode.GetAsync(Release.Of(version));
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = 1 });
        NodeProcess[] oldNodes = [cluster.Add("node-2"), cluster.Add("node-3")];
        foreach (var node in oldNodes)
        {
            node.Program = oldProgram;
            node.Start();
        }

        await Poll.UntilAsync(async () => (await StatesAsync(cluster)).Length == 3, () => cluster.Output(30));
        var current = cluster.Add("node-4");
        current.Start();

        await Poll.UntilAsync(async () => await StatesAsync(cluster) is [_, _, _, MemberState.Ready], () => cluster.Output(30));
        await current.WaitUntilReadyAsync();
        Assert.Equal([MemberState.Ready, MemberState.New, MemberState.New, MemberState.Ready], await StatesAsync(cluster));

        foreach (var node in oldNodes)
        {
            await node.StopAsync();
            node.Program = NodeClusterOptions.CurrentNodeProgram;
        }

        await cluster.StartAllAsync();
        Assert.Equal(Enumerable.Repeat(MemberState.Ready, 4), await StatesAsync(cluster));
    }

    private static async Task<MemberState[]> StatesAsync(NodeCluster cluster)
    {
        var response = await cluster.Nodes[0].MembersAsync();
        return [.. response.Members.OrderBy(member => member.NodeId, StringComparer.Ordinal).Select(member => member.State)];
    }
}
