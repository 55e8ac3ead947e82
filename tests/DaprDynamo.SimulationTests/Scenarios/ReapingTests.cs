using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Watches;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>How tombstones are reaped from all disks, and how much traffic that takes.</summary>
public class ReapingTests
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(20);
    private static readonly StorageNodeOptions Engine =
        new() { TombstoneGraceMs = (long)Grace.TotalMilliseconds, MessageLifetimeMs = 40_000 };

    [Fact]
    public void Tombstones_are_reaped_soon_after_the_grace_period()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        DeleteAll(scenario, ManyKeys.Of(400));

        scenario.Run(Grace + TimeSpan.FromSeconds(10));

        Assert.Equal(0, RecordsLeft(scenario));
        Assert.Equal(400, scenario.Cluster.Nodes.Sum(node => node.Engine!.Admin.Statistics.TombstonesReaped));
        Assert.All(scenario.Cluster.Nodes, node => Assert.Equal(new(0, 0, 0, 0, 0, 0), node.Engine!.Admin.PendingTombstones));
    }

    [Theory]
    [InlineData(true, true, 0)]
    [InlineData(true, false, 300)]
    [InlineData(false, true, 300)]
    [Trait("Tier", "CI")]
    public void Deleted_keys_skip_the_default_grace_period_while_any_member_lacks_space(bool isLowOnSpace, bool isAllowed, int left)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { ReapsEarlyForSpace = isAllowed }, nodes: 3);
        scenario.Run(TimeSpan.FromMinutes(1));
        scenario.Cluster.Nodes[2].Engine!.Admin.Reports.Reporter = new SpaceReporter(isLowOnSpace);
        DeleteAll(scenario, ManyKeys.Of(100));

        scenario.Run(TimeSpan.FromMinutes(2));

        Assert.Equal(left, RecordsLeft(scenario));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Each_member_is_asked_only_once_whether_a_tombstone_may_be_reaped()
    {
        // As with the default settings, anti-entropy runs several times within the grace period, so reaping need not wait for it.
        using var scenario = Scenario.Start(Engine with { ExchangeIntervalMs = 4_000 }, nodes: 3);
        var asked = 0;
        scenario.Cluster.Network.OnRequestArriving = request =>
            asked += request is ConfirmTombstones confirm ? confirm.Tombstones.Length : 0;
        DeleteAll(scenario, ManyKeys.Of(100));

        scenario.Run(Grace + TimeSpan.FromMinutes(10));

        Assert.Equal(2 * 100, asked);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public void Idle_cluster_with_deleted_keys_sends_only_heartbeats(bool isOneAway)
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        DeleteAll(scenario, ManyKeys.Of(100));
        if (isOneAway)
        {
            scenario.Cluster.Nodes[3].Crash();
        }

        scenario.Run(Grace + TimeSpan.FromMinutes(5));
        var sent = new HashSet<string>();
        scenario.Cluster.Network.OnRequestArriving = request => sent.Add(request.GetType().Name);
        scenario.Run(TimeSpan.FromMinutes(10));

        Assert.Subset(new HashSet<string> { nameof(Ping), nameof(CompareRoots), nameof(SyncMembers) }, sent);
        Assert.Equal(isOneAway, RecordsLeft(scenario) > 0);
    }

    [Fact]
    public void Tombstones_that_fill_many_pages_and_messages_are_all_reaped()
    {
        var few = new CapacityLimits { MaxTombstonesPerMessage = 8, MaxRecordsPerPage = 4 };
        using var scenario = Scenario.Start(Engine with { Capacity = few }, nodes: 3);
        DeleteAll(scenario, ManyKeys.Of(400));

        scenario.Run(Grace + TimeSpan.FromMinutes(1));

        Assert.Equal(0, RecordsLeft(scenario));
    }

    [Fact]
    public void Large_expired_values_are_reaped_a_few_at_a_time()
    {
        using var scenario = Scenario.Start(Engine with { ExchangeIntervalMs = 4_000 }, nodes: 2);
        var mostPerRound = 0;
        scenario.Cluster.Network.OnRequestArriving = request =>
            mostPerRound = Math.Max(mostPerRound, request is ConfirmTombstones confirm ? confirm.Tombstones.Length : 0);
        scenario.WriteAll(scenario.Cluster.Nodes[0], ManyKeys.Of(20), new string('x', IRecordStore.MaxPageSizeBytes / 2), ttlSeconds: 1);

        scenario.Run(Grace + TimeSpan.FromSeconds(15));

        Assert.Equal((0, 2), (RecordsLeft(scenario), mostPerRound));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Sweep_that_falls_behind_takes_larger_steps()
    {
        var few = new CapacityLimits { MaxTombstonesPerMessage = 1, MaxTombstonesPerMessageWhenBehind = 50 };
        using var scenario = Scenario.Start(Engine with { Capacity = few, ExchangeIntervalMs = 4_000 }, nodes: 2);
        var sizes = new List<int>();
        scenario.Cluster.Network.OnRequestArriving = request =>
            sizes.AddRange(request is ReapTombstones reap ? [reap.Tombstones.Length] : []);
        DeleteAll(scenario, ManyKeys.Of(400));
        scenario.Cluster.Nodes[0].Disk.ExtraLatency = TimeSpan.FromMilliseconds(50);

        scenario.RunUntil(() => RecordsLeft(scenario) == 0, "all tombstones are reaped");

        Assert.Equal((1, 50), (sizes[0], sizes.Max()));
    }

    [Fact]
    public void Member_that_waits_for_anti_entropy_is_asked_about_few_tombstones_per_sweep()
    {
        using var scenario = Scenario.Start(Engine with { Capacity = new() { MaxTombstonesPerMessage = 4 } }, nodes: 2);
        scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request is CompareRoots);
        DeleteAll(scenario, ManyKeys.Of(800));
        scenario.Run(Grace + TimeSpan.FromSeconds(10));
        var asked = 0;
        scenario.Cluster.Network.OnRequestArriving = request =>
            asked += request is ConfirmTombstones confirm ? confirm.Tombstones.Length : 0;

        scenario.Run(Grace);

        Assert.Equal(800, scenario.Cluster.Nodes.Sum(node => node.Engine!.Admin.PendingTombstones.MemberBusy));
        Assert.InRange(asked, 1, 800);
    }

    /// <summary>The tombstone is long due, so only the wait for a later cutoff rejects the duplicate.</summary>
    [Fact]
    public void Duplicate_of_a_late_hint_does_not_resurrect_a_reaped_value()
    {
        using var scenario = Scenario.Start(Engine with { ExchangeIntervalMs = 2_000 }, nodes: 4);
        var (coordinator, owner, fallback) = (scenario.PreferenceList[0], scenario.PreferenceList[2], scenario.PreferenceList[3]);
        var deliver = scenario.Cluster.Network.Conditions.Block((_, _, request) => request is MergeReplica { Cause: MergeCause.Handoff });
        var put = scenario.Put(coordinator, "deleted", VersionVector.Empty, quorum: 3);
        var clock = Assert.IsType<Pong>(scenario.Send(fallback, Ping.Instance)).Clock;
        Assert.IsType<ReplicaMerged>(scenario.Send(fallback, new StoreHint(owner.NodeId, Scenario.SomeKey, put.Versions, clock)));
        scenario.Delete(coordinator);
        scenario.Run(3 * Grace);
        MergeReplica? handoff = null;
        scenario.Cluster.Network.OnRequestSending += (from, _, request) =>
            handoff = from == fallback.NodeId && request is MergeReplica merge ? merge : handoff;
        deliver();
        scenario.RunUntil(() => RecordsLeft(scenario) == 0, "the tombstone is reaped");

        var response = scenario.Send(owner, handoff!);

        Assert.Equal((PeerFailureKind.Stale, 0), ((response as PeerFailure)?.Kind, RecordsLeft(scenario)));
    }

    [Fact]
    public void Member_that_keeps_restarting_is_named_as_holding_up_the_tombstones()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (observer, restarting) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[2]);
        DeleteAll(scenario, ManyKeys.Of(100));

        for (var restart = 0; restart < 5; restart++)
        {
            scenario.RestartGracefully(restarting);
            scenario.Run(TimeSpan.FromSeconds(7));
        }

        Assert.NotEqual(0, observer.Engine!.Admin.CountTombstonesHeldUpBy(restarting.NodeId));
        Assert.Equal(0, observer.Engine.Admin.CountTombstonesHeldUpBy(observer.NodeId));
    }

    [Fact]
    public void Unreadable_partition_of_another_replica_holds_up_only_its_own_keys()
    {
        var few = new CapacityLimits { MaxTombstonesPerMessage = 2 };
        using var scenario = Scenario.Start(Engine with { Capacity = few, ExchangeIntervalMs = 4_000 }, nodes: 3);
        var view = scenario.Cluster.View;
        var faulty = scenario.NodeOf(view.ReadPlacement.PreferenceListOf(0).ReplicaIds[1]);
        DeleteAll(scenario, ManyKeys.Of(200));
        scenario.Run(Grace / 2);
        faulty.Disk.PartitionWithFailingChanges = 0;

        scenario.Run(2 * Grace);

        var stuckCount = ManyKeys.Of(200).Count(key => view.Settings.Space.PartitionOf(key) == 0);
        Assert.Equal(3 * stuckCount, RecordsLeft(scenario));
        Assert.Equal(stuckCount, scenario.Cluster.Nodes.Sum(node => node.Engine!.Admin.CountTombstonesHeldUpBy(faulty.NodeId)));
    }

    [Fact]
    public void Tombstones_are_reaped_even_if_the_index_is_never_built()
    {
        using var scenario = Scenario.Start(Engine, nodes: 1);
        scenario.Cluster.Nodes[0].Disk.IsBuildingIndex = true;
        DeleteAll(scenario, ManyKeys.Of(100));

        scenario.Run(Grace + TimeSpan.FromSeconds(10));

        Assert.Equal(0, RecordsLeft(scenario));
    }

    [Fact]
    public void New_owner_of_a_partition_reaps_its_tombstones()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        DeleteAll(scenario, ManyKeys.Of(100));
        var leaver = scenario.Cluster.Nodes[0];
        scenario.Leave(leaver);
        scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "it has left");
        scenario.Destroy(leaver);

        scenario.Run(2 * Grace + TimeSpan.FromSeconds(10));

        Assert.Equal(0, RecordsLeft(scenario));
    }

    [Fact]
    public void Reaping_waits_for_a_round_of_anti_entropy_in_the_current_ring()
    {
        using var scenario = Scenario.Start(Engine with { ExchangeIntervalMs = 2_000 }, nodes: 3);
        DeleteAll(scenario, [Scenario.SomeKey]);
        scenario.Run(Grace / 2);
        var unblock = scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request is CompareRoots);
        var leaver = scenario.Cluster.Nodes[0];
        scenario.Leave(leaver);
        scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "it has left");
        scenario.Destroy(leaver);

        scenario.Run(3 * Grace);
        Assert.Equal(2, RecordsLeft(scenario));

        unblock();
        scenario.Run(3 * Grace);
        Assert.Equal(0, RecordsLeft(scenario));
    }

    [Fact]
    public void Corrupt_record_does_not_block_the_reaping_of_other_tombstones()
    {
        using var scenario = Scenario.Start(Engine with { TombstoneGraceMs = 2_000 }, nodes: 3);
        var keys = ManyKeys.Of(40);
        DeleteAll(scenario, keys);
        foreach (var node in scenario.Cluster.Nodes)
        {
            node.Disk.Corrupt(null, keys.First(key => scenario.Cluster.View.PreferenceListOf(key).ReplicaIds[0] == node.NodeId));
        }

        scenario.RunUntil(() => RecordsLeft(scenario) == 0, "all tombstones are reaped");
    }

    private static WriteKey PutOf(Key key) => WriteKey.Put(key, 3, "x"u8.ToArray(), VersionVector.Empty);

    private static void DeleteAll(Scenario scenario, IReadOnlyList<Key> keys)
    {
        foreach (var (i, key) in keys.Index())
        {
            var at = scenario.Cluster.Nodes[i % scenario.Cluster.Nodes.Count];
            var put = scenario.Execute(at, PutOf(key));
            Assert.Equal(OperationStatus.Deleted, scenario.Execute(at, WriteKey.Delete(key, 3, put.CausalContext)).Status);
        }
    }

    private static int RecordsLeft(Scenario scenario) => scenario.Cluster.Nodes.Sum(RecordsAt);

    private static int RecordsAt(SimulatedNode node) =>
        Enumerable.Range(0, 16).Sum(partition => StoredPages.RecordsOf(node.Disk.DurableStore, partition).Count);

    private sealed class SpaceReporter(bool isLowOnSpace) : INodeReporter
    {
        public NodeBulletin ReadBulletin() => new(LastBackup: null, isLowOnSpace, Requests: 0, Failures: 0, Rejections: 0);

        public Task<ReadOnlyMemory<byte>> EncodeProblemsAsync() => throw new NotSupportedException();
    }
}
