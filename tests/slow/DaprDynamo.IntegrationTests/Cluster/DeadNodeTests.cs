using System.Text.Json;
using DaprDynamo.HostTests.PublicApi;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Tests which requests still succeed while nodes are down, and which errors the others get.</summary>
[Collection(FiveNodes.Name)]
[Trait("Tier", "Release")]
public sealed class DeadNodeTests(FiveNodes nodes, ITestOutputHelper output) : ClusterTest(nodes, output)
{
    private const int Keys = 40;

    [Fact]
    public async Task All_keys_are_available_with_one_of_five_nodes_down()
    {
        var keys = NewKeys(Keys);
        var clocks = await CreateAllAsync(keys);

        await Nodes.KillAsync(Nodes.Cluster.Nodes[2]);

        await EveryNodeShouldReadAsync(keys, number => $"{number}");
        await ForEachKeyAsync(
            keys, async (key, number) => (await AnyApi(number).PutAsync(key, $"\"again {number}\"", clocks[number])).ShouldBeJson(200));
        await EveryNodeShouldReadAsync(keys, number => $"\"again {number}\"");
        var more = NewKeys(20);
        await CreateAllAsync(more);
        await EveryNodeShouldReadAsync(more, number => $"{number}");
        await ForEachKeyAsync(more, async (key, number) => (await AnyApi(number).DeleteAsync(key)).ShouldBeJson(200));
        await ForEachKeyAsync(more, async (key, number) => (await AnyApi(number + 1).GetAsync(key)).ShouldBeProblem(404));
    }

    [Fact]
    public async Task Fallback_nodes_accept_a_write_for_two_dead_replicas_and_deliver_it_later()
    {
        var key = NewKeys(1)[0];
        var clock = (await AnyApi(0).PostAsync(key, "1", "?quorum=3")).ShouldBeJson(201).Clock;
        var primaries = await Nodes.PrimariesAsync(key);

        await Nodes.KillAsync(Nodes.Cluster.Node(primaries[0]));
        await Nodes.KillAsync(Nodes.Cluster.Node(primaries[2]));

        (await AnyApi(0).PutAsync(key, "2", clock, "?quorum=3")).ShouldBeJson(200);
        foreach (var node in Nodes.Running)
        {
            (await Nodes.ApiOf(node).GetAsync(key)).ShouldHaveValues("2");
        }

        await Nodes.Cluster.StartAllAsync();
        foreach (var primary in primaries)
        {
            var api = Nodes.ApiOf(Nodes.Cluster.Node(primary));
            await Poll.ForValueAsync(
                async () => await ReadLocalValuesAsync(api, key), values => values == "2", $"{primary} did not receive its hint.");
        }
    }

    [Fact]
    public async Task Last_running_node_serves_quorum_one_and_returns_504_for_larger_quorums()
    {
        var key = NewKeys(1)[0];
        var clock = (await AnyApi(0).PostAsync(key, "1", "?quorum=3")).ShouldBeJson(201).Clock;
        var last = Nodes.Cluster.Node((await Nodes.PrimariesAsync(key))[1]);
        var api = Nodes.ApiOf(last);

        // Poll until the replica stores the value. If it was briefly suspected of being down, the write went to a fallback node and arrives
        // later as a hint.
        await Poll.ForValueAsync(
            async () => await ReadLocalValuesAsync(api, key), values => values == "1", $"{last.Id} does not hold the key.");
        await Task.WhenAll(Nodes.Running.Where(node => node != last).Select(node => node.KillAsync()));

        (await api.GetAsync(key, "?quorum=1")).ShouldHaveValues("1");
        ShouldReportQuorumCounts((await api.GetAsync(key, "?quorum=2")).ShouldBeProblem(504), needed: 2);
        ShouldReportQuorumCounts((await api.GetAsync(key, "?quorum=3")).ShouldBeProblem(504), needed: 3);

        // A write that gets 504 may still take effect. This one does, because the running replica stores it.
        ShouldReportQuorumCounts((await api.PutAsync(key, "2", clock, "?quorum=2")).ShouldBeProblem(504), needed: 2);
        var merged = (await api.GetAsync(key, "?quorum=1")).ShouldBeJson(200);
        (await api.PutAsync(key, "\"resolved\"", merged.Clock, "?quorum=1")).ShouldBeJson(200);
        (await api.GetAsync(key, "?quorum=1")).ShouldHaveValues("\"resolved\"");
    }

    private static async Task<string?> ReadLocalValuesAsync(KeyApi api, string key)
    {
        var replica = (await api.SendAsync(HttpMethod.Get, $"/admin/replica?key={Uri.EscapeDataString(key)}")).ShouldBeJson(200).Json;
        return replica.GetProperty("record") is { ValueKind: JsonValueKind.Object } record
            ? string.Join(", ", record.GetProperty("values").EnumerateArray().Select(value => value.GetRawText()))
            : null;
    }

    private static void ShouldReportQuorumCounts(ApiTestResponse response, int needed)
    {
        Assert.Equal(needed, response.Json.GetProperty("needed").GetInt32());
        Assert.Equal(3, response.Json.GetProperty("replicas").GetInt32());
        Assert.Equal(1, response.Json.GetProperty("answered").GetInt32());
    }
}
