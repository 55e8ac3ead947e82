using System.Net.Http.Json;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Starts new nodes of an earlier release beside an upgraded cluster, as an outdated deployment would.</summary>
[Trait("Check", "Release")]
public sealed class OldNodeJoinTests
{
    [Fact]
    public async Task Old_node_joins_while_a_member_runs_its_release_and_serves_a_strong_list()
    {
        var oldProgram = await ReleasedNode.GetAsync(Release.Of("0.3.0"));
        await using var cluster = await NodeCluster.StartAsync(
            new NodeClusterOptions { Nodes = 2, Program = oldProgram, MoreArguments = [NodeClusterOptions.LongRequestTimeout] });
        var upgraded = cluster.Nodes[0];
        await upgraded.StopAsync();
        upgraded.Program = NodeClusterOptions.CurrentNodeProgram;
        upgraded.Start();
        await upgraded.WaitUntilReadyAsync();
        using var created = await cluster.Http.PostAsJsonAsync(new Uri(upgraded.Address, "/v1/key"), new { value = 7 });
        var oldNode = cluster.Add("node-3");
        oldNode.Program = oldProgram;

        oldNode.Start();
        await oldNode.WaitUntilReadyAsync();
        await cluster.WaitForStableRingAsync();

        Assert.Equal(Enumerable.Repeat(MemberState.Ready, 3), await StatesAsync(cluster));
        var list = await cluster.Http.GetStringAsync(new Uri(upgraded.Address, "/v1?values=true&quorum=3&consistency=strong"));
        Assert.Contains("\"value\":[7]", list, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0.1.0")]
    [InlineData("0.2.0")]
    [InlineData("0.3.0")]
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
