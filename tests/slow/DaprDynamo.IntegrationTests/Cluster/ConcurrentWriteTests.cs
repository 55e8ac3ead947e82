using DaprDynamo.HostTests.PublicApi;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Tests clients that write the same key at the same time through different nodes.</summary>
[Collection(FiveNodes.Name)]
[Trait("Tier", "Release")]
public sealed class ConcurrentWriteTests(FiveNodes nodes, ITestOutputHelper output) : ClusterTest(nodes, output)
{
    [Fact]
    public async Task Concurrent_writes_with_the_same_causal_context_create_two_siblings()
    {
        var keys = NewKeys(30);
        var clocks = await CreateAllAsync(keys);

        await ForEachKeyAsync(keys, async (key, number) => await Task.WhenAll(
            PutAsync(number, key, "\"first client\"", clocks[number]),
            PutAsync(number + 2, key, "\"second client\"", clocks[number])));

        foreach (var node in Nodes.Running)
        {
            await ForEachKeyAsync(
                keys, async (key, _) => (await Nodes.ApiOf(node).GetAsync(key)).ShouldHaveValues("\"first client\"", "\"second client\""));
        }

        await ForEachKeyAsync(keys, async (key, number) =>
        {
            var merged = await AnyApi(number).GetAsync(key);
            return (await AnyApi(number + 1).PutAsync(key, "\"resolved\"", merged.Clock)).ShouldBeJson(200);
        });
        await EveryNodeShouldReadAsync(keys, _ => "\"resolved\"");
    }

    [Fact]
    public async Task Siblings_never_outnumber_concurrent_clients()
    {
        const int clients = 6;
        const int rounds = 8;
        var key = NewKeys(1)[0];
        var first = (await AnyApi(0).PostAsync(key, "0")).ShouldBeJson(201).Clock;

        await Task.WhenAll(Enumerable.Range(0, clients).Select(async client =>
        {
            var clock = first;
            for (var round = 0; round < rounds; round++)
            {
                clock = (await AnyApi(client + round).PutAsync(key, $"\"client {client} round {round}\"", clock)).ShouldBeJson(200).Clock;
            }
        }));

        var expected = Enumerable.Range(0, clients).Select(client => $"\"client {client} round {rounds - 1}\"").ToArray();
        foreach (var node in Nodes.Running)
        {
            (await Nodes.ApiOf(node).GetAsync(key)).ShouldHaveValues(expected);
        }
    }

    private async Task<ApiTestResponse> PutAsync(int node, string key, string value, string clock) =>
        (await AnyApi(node).PutAsync(key, value, clock)).ShouldBeJson(200);
}
