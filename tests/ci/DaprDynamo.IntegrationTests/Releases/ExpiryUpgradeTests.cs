using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Tests absolute expiries in a cluster in which one node is upgraded and two run release 0.2.0.</summary>
[Trait("Check", "Release")]
public sealed class ExpiryUpgradeTests
{
    [Fact]
    public async Task Absolute_expiry_is_stored_or_rejected_but_never_dropped_in_a_mixed_cluster()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            Program = await ReleasedNode.GetAsync(Release.Of("0.2.0")),
            MoreArguments = [NodeClusterOptions.LongRequestTimeout],
        });
        await cluster.Nodes[0].StopAsync();
        cluster.Nodes[0].Program = NodeClusterOptions.CurrentNodeProgram;
        await cluster.Nodes[0].RestartAsync();
        await cluster.WaitForStableRingAsync();
        var upgraded = new DaprDynamoClient(cluster.Http, new() { BaseAddress = cluster.Nodes[0].Address, TimeoutMs = 120_000 });
        var old = new DaprDynamoClient(cluster.Http, new() { BaseAddress = cluster.Nodes[1].Address, TimeoutMs = 120_000 });
        var time = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeSeconds());

        var rejection = await Assert.ThrowsAsync<DaprDynamoRequestException>(() => old.OverwriteAsync("rejected", 1, ValueExpiry.At(time)));
        var batch = new KeyBatch();
        var batched = batch.Create("rejected", 1, ValueExpiry.At(time));
        await old.BatchAsync(batch);

        Assert.All([rejection, batched.Failure!], failure => Assert.Contains("release 0.2.0", failure.Message, StringComparison.Ordinal));
        Assert.False((await old.GetAsync<int>("rejected", quorum: 3)).Exists);

        // Use several keys, so that the upgraded node forwards some of the writes to old coordinators.
        var coordinators = new HashSet<string?>(StringComparer.Ordinal);
        foreach (var key in Enumerable.Range(0, 12).Select(number => $"k{number}"))
        {
            var written = await upgraded.OverwriteAsync(key, 1, ValueExpiry.At(time));
            coordinators.Add(written.Coordinator);
            Assert.Equal(time, (await old.GetAsync<int>(key, ReadConsistency.Strong)).ExpiresAt);
            Assert.True((await old.TryReplaceAsync(key, 2, written.ETag!, ValueExpiry.Never)).Replaced);
            Assert.Null((await upgraded.GetAsync<int>(key, ReadConsistency.Strong)).ExpiresAt);
        }

        Assert.Contains(coordinators, nodeId => nodeId != cluster.Nodes[0].Id);
    }
}
