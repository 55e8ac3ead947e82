using DaprDynamo.HostTests.PublicApi;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Tests the data that nodes serve after a crash or the loss of a disk.</summary>
[Collection(FiveNodes.Name)]
[Trait("Tier", "Release")]
public sealed class ReturningNodeTests(FiveNodes nodes, ITestOutputHelper output) : ClusterTest(nodes, output)
{
    [Fact]
    public async Task Values_and_their_causal_contexts_survive_a_crash_of_all_nodes()
    {
        var keys = NewKeys(40);
        var clocks = await CreateAllAsync(keys);

        await Task.WhenAll(Nodes.Cluster.Nodes.Select(node => node.KillAsync()));
        await Nodes.Cluster.StartAllAsync();

        await EveryNodeShouldReadAsync(keys, number => $"{number}");
        await ForEachKeyAsync(
            keys, async (key, number) => (await AnyApi(number).PutAsync(key, "\"after\"", clocks[number])).ShouldBeJson(200));
        await ForEachKeyAsync(keys, async (key, number) => (await AnyApi(number + 1).GetAsync(key)).ShouldHaveValues("\"after\""));
    }

    [Fact]
    public async Task Returning_replica_serves_the_writes_and_deletes_it_missed()
    {
        var written = NewKeys(30);
        var deleted = NewKeys(30);
        var clocks = await CreateAllAsync(written);
        await ForEachKeyAsync(
            deleted, async (key, number) => (await AnyApi(number).PostAsync(key, $"{number}", "?quorum=3")).ShouldBeJson(201));
        var missing = Nodes.Cluster.Nodes[4];

        await Nodes.KillAsync(missing);
        await ForEachKeyAsync(
            written, async (key, number) => (await AnyApi(number).PutAsync(key, "\"missed\"", clocks[number])).ShouldBeJson(200));
        await ForEachKeyAsync(deleted, async (key, number) => (await AnyApi(number).DeleteAsync(key)).ShouldBeJson(200));
        await missing.RestartAsync();

        await ForEachKeyAsync(written, async (key, _) => (await Nodes.ApiOf(missing).GetAsync(key)).ShouldHaveValues("\"missed\""));
        foreach (var node in Nodes.Running)
        {
            await ForEachKeyAsync(deleted, async (key, _) => (await Nodes.ApiOf(node).GetAsync(key)).ShouldBeProblem(404));
        }
    }

    [Fact]
    public async Task Write_through_a_node_that_lost_its_disk_and_a_concurrent_write_both_survive()
    {
        var keys = NewKeys(30);
        var created = await ForEachKeyAsync(
            keys, async (key, number) => (await AnyApi(number).PostAsync(key, $"{number}", "?quorum=3")).ShouldBeJson(201));
        var node = Nodes.Cluster.Nodes[0];

        await Nodes.KillAsync(node);
        await node.RestartAsync(withEmptyDisk: true);

        await EveryNodeShouldReadAsync(keys, number => $"{number}");

        // If the node reused a dot, one of these two concurrent writes would overwrite the other instead of becoming its sibling.
        await ForEachKeyAsync(
            keys,
            async (key, number) => (await Nodes.ApiOf(node).PutAsync(key, "\"through it\"", created[number].Clock)).ShouldBeJson(200));
        await ForEachKeyAsync(
            keys, async (key, number) => (await AnyApi(1).PutAsync(key, "\"through another\"", created[number].Clock)).ShouldBeJson(200));
        await ForEachKeyAsync(
            keys, async (key, _) => (await AnyApi(2).GetAsync(key)).ShouldHaveValues("\"through it\"", "\"through another\""));
    }
}
