using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.TestKit.Storage;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Checks that a listing's consistency applies both to the scan and to the reads of the listed keys.</summary>
public sealed class ListConsistencyTests
{
    private static Deadline LongDeadline => Deadline.After(TestTimeout.Max, TimeProvider.System);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Tier", "CI")]
    public async Task Quorum_of_all_replicas_lists_a_key_that_only_one_replica_has(int replica)
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await cluster.Stores[cluster.Walk[replica]].ChangeAsync(LinkedCluster.SomeKey, StoreSamples.Write("v"), CancellationToken.None);

        var page = await cluster[cluster.Walk[0]].Keys.ListKeysAsync(
            default, 10, ScanEffort.Thorough, new(Quorum: 3, IsStrong: false), LongDeadline, CancellationToken.None);

        Assert.Equal(LinkedCluster.SomeKey, Assert.Single(page.Keys).Key);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Listed_key_is_readable_without_a_majority_unless_the_listing_is_strong(bool isStrong)
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await cluster.CreateAsync(cluster.Walk[0], "v", quorum: 3);
        cluster.Down.UnionWith(cluster.Walk.Skip(1));

        var reads = await cluster[cluster.Walk[0]].Keys.ReadListedAsync(
            [LinkedCluster.SomeKey], new(Quorum: 1, isStrong), long.MaxValue, LongDeadline, CancellationToken.None);

        Assert.Equal(!isStrong, Assert.Single(reads).Status == OperationStatus.Found);
    }
}
