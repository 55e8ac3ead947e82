using DaprDynamo.HostTests.PublicApi;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Tests that hedged requests get around a paused node before any node suspects it.</summary>
[Trait("Tier", "Release")]
public sealed class FrozenNodeTests(FrozenNodeTests.HedgingNodes nodes, ITestOutputHelper output)
    : ClusterTest(nodes, output), IClassFixture<FrozenNodeTests.HedgingNodes>
{
    [Fact]
    public async Task Frozen_node_blocks_no_other_node_and_serves_missed_writes_after_resuming()
    {
        var keys = NewKeys(20);
        await CreateAllAsync(keys);
        var quorumKeys = NewKeys(20);
        var clocks = await CreateAllAsync(quorumKeys);
        var frozen = Nodes.Cluster.Nodes[3];
        var others = Nodes.Running.Where(node => node != frozen).ToList();

        frozen.Freeze();
        try
        {
            foreach (var node in others)
            {
                await ForEachKeyAsync(keys, async (key, number) => (await Nodes.ApiOf(node).GetAsync(key)).ShouldHaveValues($"{number}"));
            }

            await ForEachKeyAsync(keys, async (key, number) =>
            {
                var response = await Nodes.ApiOf(others[number % others.Count]).SendAsync(
                    HttpMethod.Put, $"{KeyApi.PathOf(key)}?overwrite=true", """{"value":"missed"}""", ("Idempotency-Key", key));
                return response.ShouldBeJson(200);
            });

            // A quorum write cannot be hedged, so send it to a replica. If that finds its own disk slow, it may still forward the write
            // to the frozen node, and then reports an unknown outcome without any response.
            await ForEachKeyAsync(quorumKeys, async (key, number) =>
            {
                var primaries = await Nodes.PrimariesAsync(key);
                var replica = Nodes.ApiOf(others.First(node => primaries.Contains(node.Id)));
                var first = await replica.PutAsync(key, "1", clocks[number]);
                var wasForwarded = $"{first}".Contains("\"answered\":0", StringComparison.Ordinal);
                return (wasForwarded ? await replica.PutAsync(key, "1", clocks[number]) : first).ShouldBeJson(200);
            });
        }
        finally
        {
            frozen.Thaw();
        }

        await ForEachKeyAsync(keys, async (key, _) => (await Nodes.ApiOf(frozen).GetAsync(key)).ShouldHaveValues("\"missed\""));
    }

    public sealed class HedgingNodes : FiveNodes
    {
        protected override bool HedgesRequests => true;
    }
}
