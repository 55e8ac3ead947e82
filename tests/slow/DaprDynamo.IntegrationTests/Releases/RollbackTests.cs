using DaprDynamo.Client;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.IntegrationTests.Cluster;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Moves a cluster between the previous release and this one, node by node, under counters, transfers and patches.</summary>
[Trait("Tier", "Release")]
public sealed class RollbackTests(ITestOutputHelper output)
{
    private static readonly IReadOnlyList<string> Current = NodeClusterOptions.CurrentNodeProgram;
    private static readonly IReadOnlyList<string> Held = [.. Current, "--Dynamo:HoldUpgrade=true"];

    [Fact]
    public async Task Cluster_goes_back_until_its_upgrade_is_final_and_loses_nothing()
    {
        var previous = await ReleasedNode.GetAsync(Release.Previous);
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Program = previous });
        List<string> addresses = [.. cluster.Nodes.Select(static node => node.Address.GetLeftPart(UriPartial.Authority))];
        var client = new DaprDynamoClient(cluster.Http, new DaprDynamoClientOptions { Nodes = addresses, TimeoutMs = 60_000 });
        var bank = new BankLoad(client, output);
        var counters = new CounterLoad(client);
        var patches = new PatchLoad(client, "patched/");
        var nodes = cluster.Nodes;

        await patches.RunDuringAsync(() => counters.RunDuringAsync(() => bank.RunDuringAsync(async () =>
        {
            await InstallAsync(Current, nodes[0], nodes[1]);
            Assert.True(await CanRollBackAsync(nodes[0]));
            await InstallAsync(previous, nodes[1], nodes[0]);

            await InstallAsync(Held, [.. nodes]);
            Assert.True(await CanRollBackAsync(nodes[0]));
            await InstallAsync(previous, [.. nodes]);

            await InstallAsync(Current, [.. nodes]);
            await Poll.UntilAsync(() => nodes.All(node => node.OutputContains("The upgrade is final")), () => cluster.Output(20));
            Assert.False(await CanRollBackAsync(nodes[0]));
            await WaitForProgressAsync();
        })));

        await bank.AssertBalancesMatchLedgerAsync();
        await nodes[0].StopAsync();
        nodes[0].Program = previous;
        nodes[0].Start();
        await Assert.ThrowsAnyAsync<Exception>(nodes[0].WaitUntilReadyAsync);

        // The last output can arrive after the exit is noticed.
        await Poll.UntilAsync(() => nodes[0].OutputContains("has format 13"), () => nodes[0].Output(20));

        Task WaitForProgressAsync() => Task.WhenAll(bank.WaitForProgressAsync(), counters.WaitForProgressAsync());

        async Task InstallAsync(IReadOnlyList<string> program, params NodeProcess[] targets)
        {
            foreach (var node in targets)
            {
                await WaitForProgressAsync();

                // A killed node leaves its write-ahead log, which the other release must then replay.
                await (node == nodes[1] ? node.KillAsync() : node.StopAsync());
                node.Program = program;
                await node.RestartAsync();
                await cluster.WaitForStableRingAsync();
            }

            await WaitForProgressAsync();
        }
    }

    private static async Task<bool> CanRollBackAsync(NodeProcess node)
    {
        using var tool = new ToolRun();
        var members = (await tool.RunAsync("members", "--json", "--address", node.Address.ToString())).ShouldSucceed().Json;
        return members[0].GetProperty("canRollBack").GetBoolean();
    }
}
