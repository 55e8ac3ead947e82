using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Cluster;
using DaprDynamo.TestKit.Storage;
using Xunit;

namespace DaprDynamo.SimulationTests.Backups;

/// <summary>Tests the parts of the engine that backups rely on: reading all replicas, counting hints, and writing siblings.</summary>
public sealed class EngineSupportTests
{
    private static readonly HashSet<string> NoNodes = [];

    private static readonly WriteKey ThreeSiblings = WriteKey.Linearizable(Scenario.SomeKey, null, Json("a"), Condition.None) with
    {
        FurtherSiblings = [new(Json("b"), ExpiresAtMs: 0), new(Json("c"), ExpiresAtMs: 0)],
    };

    private static Deadline Soon => Deadline.After(TimeSpan.FromSeconds(60), TimeProvider.System);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Tier", "CI")]
    public async Task Write_that_only_one_replica_has_is_listed_and_read(int replica)
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await cluster.Stores[cluster.Walk[replica]].ChangeAsync(LinkedCluster.SomeKey, StoreSamples.Write("v"), CancellationToken.None);
        var keys = cluster[cluster.Walk[^1]].Keys;

        var page = await keys.ListKeysAsync(default, 10, ScanEffort.AllReplicas, Soon, CancellationToken.None);
        var (read, unread) = await keys.ReadFromAllReplicasAsync(LinkedCluster.SomeKey, NoNodes, Soon, CancellationToken.None);

        Assert.Equal(LinkedCluster.SomeKey, Assert.Single(page.Keys).Key);
        Assert.Equal(["v"], LinkedCluster.ValuesOf(read));
        Assert.Empty(page.UnreadReplicaIds.Concat(unread));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Tier", "CI")]
    public async Task Replicas_that_are_down_are_reported_and_the_others_are_still_read(int downCount)
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await cluster.CreateAsync(cluster.Walk[0], "v", quorum: 3);
        List<string> down = [.. cluster.Walk.Skip(1).Take(downCount).Order()];
        cluster.Down.UnionWith(down);
        var keys = cluster[cluster.Walk[0]].Keys;

        var hints = await keys.CountHintsAsync(Soon, CancellationToken.None);
        var page = await keys.ListKeysAsync(default, 10, ScanEffort.AllReplicas, Soon, CancellationToken.None);
        var (read, unread) = await keys.ReadFromAllReplicasAsync(LinkedCluster.SomeKey, NoNodes, Soon, CancellationToken.None);

        Assert.All([hints.UnresponsiveNodeIds, page.UnreadReplicaIds, unread], nodeIds => Assert.Equal(down, nodeIds.Order()));
        Assert.Single(page.Keys);
        Assert.Equal(["v"], LinkedCluster.ValuesOf(read));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [Trait("Tier", "CI")]
    public async Task Batched_read_finds_a_write_on_one_replica_and_reports_a_replica_that_is_down(int downCount)
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await cluster.Stores[cluster.Walk[2]].ChangeAsync(LinkedCluster.SomeKey, StoreSamples.Write("v"), CancellationToken.None);
        List<string> down = [.. cluster.Walk.Skip(1).Take(downCount)];
        cluster.Down.UnionWith(down);

        var reads = await cluster[cluster.Walk[0]].Keys.ReadManyFromAllReplicasAsync(
            [LinkedCluster.SomeKey, StoreSamples.Key("absent")], NoNodes, long.MaxValue, Soon, CancellationToken.None);

        Assert.Equal(["v"], LinkedCluster.ValuesOf(reads[0].Result));
        Assert.Equal(down, reads[0].UnreadReplicaIds.ToList());
        Assert.Equal(OperationStatus.NotFound, reads[1].Result.Status);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Tier", "CI")]
    public async Task Replica_that_was_reported_as_down_does_not_hide_the_write_of_another(int reportedCount)
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await cluster.Stores[cluster.Walk[2]].ChangeAsync(LinkedCluster.SomeKey, StoreSamples.Write("v"), CancellationToken.None);
        HashSet<string> reported = [.. cluster.Walk.Take(reportedCount)];

        var (read, unread) =
            await cluster[cluster.Walk[0]].Keys.ReadFromAllReplicasAsync(LinkedCluster.SomeKey, reported, Soon, CancellationToken.None);

        Assert.Equal(["v"], LinkedCluster.ValuesOf(read));
        Assert.Empty(unread);
    }

    [Fact]
    public void Hint_on_another_member_is_counted_until_it_is_delivered()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions());
        var coordinator = scenario.PreferenceList[0];
        var owner = scenario.PreferenceList[1];
        var fallback = scenario.PreferenceList[3];
        owner.Crash();
        scenario.Put(coordinator, "v", VersionVector.Empty, quorum: 3);

        var pending = CountHints(scenario);
        owner.Start();
        scenario.RunUntil(() => Scenario.CountHintsAt(fallback) == 0, "the hint is delivered");

        Assert.Equal((1, owner.NodeId), (pending.Count, Assert.Single(pending.UnresponsiveNodeIds)));
        Assert.Equal(0, CountHints(scenario).Count);
    }

    [Fact]
    public void Concurrent_forwarded_writes_of_siblings_replace_each_other_and_reuse_no_dot()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions());

        var results = scenario.ExecuteAll(scenario.PreferenceList.Select(node => (node, (KeyOperation)ThreeSiblings)));

        Assert.Equal(15, results.SelectMany(result => result.Versions.Siblings).DistinctBy(sibling => sibling.Dot).Count());
        Assert.Equal(["a", "b", "c"], Scenario.ValuesOf(scenario.Get(scenario.PreferenceList[^1], quorum: 3).Versions));
    }

    [Fact]
    public void Value_that_a_retry_stored_twice_is_listed_with_its_later_expiry()
    {
        Dot[] dots = [new(StoreSamples.Writer, 1), new(StoreSamples.Writer, 2), new(StoreSamples.Writer, 3)];
        var record = DottedVersionVectorSet.FromParts(VersionVector.Of(dots),
        [
            new Sibling(dots[0], Json("a"), ContextHash: 7) { ExpiresAtMs = 100 },
            new Sibling(dots[1], Json("a"), ContextHash: 7) { ExpiresAtMs = 200 },
            new Sibling(dots[2], Json("b"), ContextHash: 7),
        ]);

        Assert.Equal(2, record.Values.Count());
        Assert.Equal([200, 0], record.ValueExpiriesMs);
    }

    private static byte[] Json(string text) => Encoding.UTF8.GetBytes(text);

    private static PendingHintCount CountHints(Scenario scenario) =>
        scenario.Invoke(scenario.PreferenceList[0], node => node.Engine!.Keys.CountHintsAsync(Deadline.Never, CancellationToken.None));
}
