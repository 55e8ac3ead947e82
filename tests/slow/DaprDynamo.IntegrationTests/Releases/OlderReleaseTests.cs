using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Tests clusters of the releases with which this one cannot mix.</summary>
[Trait("Tier", "Release")]
public sealed class OlderReleaseTests
{
    private const string Advice = "stop all nodes first";
    private const int KeyCount = 200;

    public static TheoryData<string> Versions => [.. Release.All.SkipLast(1).Select(release => release.Version)];

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Node_leaves_its_data_beside_running_nodes_and_starts_with_stopped_ones(string version)
    {
        var old = await ReleasedNode.GetAsync(Release.Of(version));
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Program = old });
        var nodes = cluster.Nodes;
        var client = new DaprDynamoClient(cluster.Http, new DaprDynamoClientOptions { BaseAddress = nodes[0].Address });
        for (var number = 0; number < KeyCount; number++)
        {
            await client.CreateAsync($"key/{number}", number);
        }

        await nodes[0].KillAsync();
        await AssertRefusedAsync(nodes[0]);
        await AssertNewNodeWaitsAsync(cluster);
        nodes[0].Program = old;
        await cluster.StartAllAsync();

        await Task.WhenAll(nodes.Select(node => node.StopAsync()));
        await StartCurrentAsync(nodes[0], nodes[1]);

        // The operator has overlooked one machine. Its node must not take part, nor keep the others from restarting.
        nodes[2].Start();
        await Poll.UntilAsync(() => nodes[0].OutputContains(Advice), () => cluster.Output(20));
        await nodes[1].StopAsync();
        await StartCurrentAsync(nodes[1]);
        Assert.Equal(MemberHealth.Suspect, (await nodes[0].MembersAsync()).Members[2].Health);
        await nodes[2].StopAsync();
        await StartCurrentAsync(nodes[2]);
        await cluster.WaitForStableRingAsync();

        for (var number = 0; number < KeyCount; number++)
        {
            Assert.Equal(number, (await client.GetAsync<int>($"key/{number}", ReadConsistency.Strong)).Value);
        }

        await Poll.UntilAsync(async () => (await nodes[0].MembersAsync()).Upgrade is { CanRollBack: false }, () => cluster.Output(20));
    }

    private static async Task AssertRefusedAsync(NodeProcess node)
    {
        node.Program = NodeClusterOptions.CurrentNodeProgram;
        node.Start();
        await Poll.UntilAsync(() => !node.IsRunning && node.OutputContains(Advice), () => node.Output(20));

        Assert.Contains("upgrading.md", node.Output(5), StringComparison.Ordinal);
        await node.KillAsync();
    }

    private static async Task AssertNewNodeWaitsAsync(NodeCluster cluster)
    {
        await using var joiner = cluster.Add("node-4");
        joiner.Program = NodeClusterOptions.CurrentNodeProgram;
        joiner.Start();
        await Poll.UntilAsync(() => joiner.OutputContains(Advice), () => joiner.Output(20));

        Assert.Equal(3, (await cluster.Nodes[1].MembersAsync()).Members.Count);
        await joiner.KillAsync();
        cluster.RemoveStoppedNode(joiner);
    }

    private static Task StartCurrentAsync(params NodeProcess[] nodes) => Task.WhenAll(nodes.Select(node =>
    {
        node.Program = NodeClusterOptions.CurrentNodeProgram;
        return node.RestartAsync();
    }));
}
