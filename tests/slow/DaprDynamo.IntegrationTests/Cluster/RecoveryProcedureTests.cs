using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Follows the manual after a majority of the nodes is lost.</summary>
[Trait("Tier", "Release")]
public sealed class RecoveryProcedureTests
{
    private readonly DocumentedProcedure _procedure = new("Recover from the loss of a majority");

    [Theory]
    [InlineData(3, false)]
    [InlineData(5, false)]
    [InlineData(3, true)]
    [InlineData(5, true)]
    public async Task Documented_recovery_keeps_every_surviving_key_and_returns_to_three_copies(int nodes, bool areSurvivorsRestored)
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = nodes });
        var survivors = cluster.Nodes.Take(nodes / 2).ToList();
        var lost = cluster.Nodes.Except(survivors).ToList();
        var keys = await WriteKeysStoredOnAsync(cluster, survivors);
        await Task.WhenAll(lost.Select(node => node.KillAsync()));
        foreach (var node in survivors.Where(_ => areSurvivorsRestored))
        {
            await node.KillAsync();
            await File.WriteAllTextAsync(Path.Combine(node.DataDirectory, "restored"), "");
            node.Start();
        }

        await WaitUntilSuspectedAsync(survivors[0], lost);

        await _procedure.RunAsync(survivors[0], contact: survivors[0], ..1);

        var api = new KeyApi(cluster.Http, survivors[0].Address);
        await AssertFoundAsync(api, keys, "?consistency=strong");
        Assert.Equal(201, (await api.PostAsync("afterwards", "1")).Status);

        Directory.Delete(lost[0].DataDirectory, recursive: true);
        foreach (var added in new[] { lost[0], cluster.Add("node-9") }.Take(3 - survivors.Count))
        {
            await _procedure.RunAsync(added, contact: survivors[0], 1..);
        }

        // The added node must hold every key by itself.
        await Task.WhenAll(cluster.Nodes.Where(node => node.IsRunning && node != lost[0]).Select(node => node.KillAsync()));
        await AssertFoundAsync(new KeyApi(cluster.Http, lost[0].Address), [.. keys, "afterwards"], "?quorum=1");
    }

    [Fact]
    public async Task Waiting_replacement_is_cancelled_and_returning_members_are_reported()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions());
        var survivor = cluster.Nodes[0];
        var lost = cluster.Nodes.Skip(1).ToList();
        await Task.WhenAll(lost.Select(node => node.KillAsync()));
        var replacement = cluster.Add("node-4", "--Dynamo:Replaces=node-2");
        replacement.Start();

        await WaitForMessageAsync(survivor, "node-4 is waiting: A ring change needs a majority");
        Assert.NotNull((await survivor.MembersAsync()).NotReadyReason);
        (await RunToolAsync(survivor, "leave", replacement.Id)).ShouldSucceed();
        await replacement.KillAsync();
        await _procedure.RunAsync(survivor, contact: survivor, ..1);
        lost.ForEach(node => node.Start());

        foreach (var node in lost)
        {
            await WaitForMessageAsync(survivor, $"{node.Id} was removed by force");
            Assert.Equal(503, (await new KeyApi(cluster.Http, node.Address).PostAsync("key", "1")).Status);
        }

        Assert.Matches(@"\ndynamo_members_returned\S* 2\b", await cluster.Http.GetStringAsync(new Uri(survivor.Address, "/metrics")));
    }

    private static async Task<List<string>> WriteKeysStoredOnAsync(NodeCluster cluster, List<NodeProcess> survivors)
    {
        var api = new KeyApi(cluster.Http, survivors[0].Address);
        var keys = new List<string>();
        foreach (var key in Enumerable.Range(0, 100).Select(number => $"key-{number}"))
        {
            Assert.Equal(201, (await api.PostAsync(key, "1", "?quorum=3")).Status);
            var ring = await survivors[0].GetAsync<RingResponse>($"/admin/ring?key={key}");
            if (survivors.Exists(node => ring.Key!.Primaries.Contains(node.Id)))
            {
                keys.Add(key);
            }
        }

        Assert.NotEmpty(keys);
        return keys;
    }

    private static async Task AssertFoundAsync(KeyApi api, List<string> keys, string query)
    {
        foreach (var key in keys)
        {
            Assert.Equal((key, 200), (key, (await api.GetAsync(key, query)).Status));
        }
    }

    private static async Task<ToolResult> RunToolAsync(NodeProcess contact, params string[] arguments)
    {
        using var tool = new ToolRun();
        return await tool.RunAsync([.. arguments, "--address", contact.Address.ToString()]).WithTimeoutAsync(() => contact.Output(40));
    }

    private static Task WaitForMessageAsync(NodeProcess contact, string text) => Poll.UntilAsync(
        async () => (await RunToolAsync(contact, "members")).Messages.Contains(text, StringComparison.Ordinal), () => contact.Output(40));

    private static Task WaitUntilSuspectedAsync(NodeProcess contact, List<NodeProcess> lost) => Poll.UntilAsync(
        async () => await RunToolAsync(contact, "members", "--json") is { ExitCode: 0 } result && result.Json.EnumerateArray()
            .Where(member => !member.GetProperty("answers").GetBoolean())
            .Select(member => member.GetProperty("node").GetString())
            .SequenceEqual(lost.Select(node => node.Id)),
        () => contact.Output(40));
}
