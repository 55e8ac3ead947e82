using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Tests the client's distributed lock against nodes of earlier releases.</summary>
[Trait("Check", "Release")]
public sealed class LockUpgradeTests
{
    private const string Name = "upgrade";

    [Fact]
    public async Task Lock_cannot_be_acquired_through_any_node_while_one_runs_release_0_1_0()
    {
        await using var cluster = await StartAsync("0.1.0");
        await UpgradeAsync(cluster, cluster.Nodes[0]);

        foreach (var client in cluster.Nodes.Select(node => ClientOf(cluster, node)))
        {
            var failure = await Assert.ThrowsAsync<DaprDynamoException>(
                () => client.AcquireLockAsync(Name, TimeSpan.FromHours(1)).WithTimeoutAsync(() => "The call waits instead of failing."));

            Assert.Equal(ProblemTypes.NotSupportedYet, failure.ProblemType);
            Assert.False((await client.GetAsync<string>(Name)).Exists);
        }
    }

    [Fact]
    public async Task Lock_is_renewed_and_handed_over_while_release_0_2_0_is_upgraded()
    {
        await using var cluster = await StartAsync("0.2.0");
        foreach (var node in cluster.Nodes)
        {
            var holder = ClientOf(cluster, cluster.Nodes[0]);
            var rival = ClientOf(cluster, cluster.Nodes[^1]);
            await using (var lease = await holder.AcquireLockAsync(Name, TimeSpan.FromSeconds(20)))
            {
                var first = await rival.GetAsync<string>(Name);
                await Poll.UntilAsync(async () => (await rival.GetAsync<string>(Name)).ExpiresAt > first.ExpiresAt, () => "No renewal.");

                Assert.Null(await rival.TryAcquireLockAsync(Name, TimeSpan.FromHours(1)));
                Assert.True(lease.IsHeld);
            }

            await using (var next = await rival.TryAcquireLockAsync(Name, TimeSpan.FromHours(1)))
            {
                Assert.NotNull(next);
            }

            await UpgradeAsync(cluster, node);
        }
    }

    private static async Task<NodeCluster> StartAsync(string version) => await NodeCluster.StartAsync(new NodeClusterOptions
    {
        Program = await ReleasedNode.GetAsync(Release.Of(version)),
        MoreArguments = [NodeClusterOptions.LongRequestTimeout],
    });

    private static async Task UpgradeAsync(NodeCluster cluster, NodeProcess node)
    {
        await node.StopAsync();
        node.Program = NodeClusterOptions.CurrentNodeProgram;
        await node.RestartAsync();
        await cluster.WaitForStableRingAsync();
    }

    private static DaprDynamoClient ClientOf(NodeCluster cluster, NodeProcess node) =>
        new(cluster.Http, new() { BaseAddress = node.Address, TimeoutMs = (int)TestTimeout.Max.TotalMilliseconds });
}
