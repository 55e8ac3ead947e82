using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Failure modes that have caused data loss or outages in similar systems, reproduced step by step.</summary>
public class KnownFailureModeTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        ExchangeIntervalMs = 2_000,
        TombstoneGraceMs = 2_000,
        MessageLifetimeMs = 3_000,
        MaxHandoffInFlight = 4,
    };

    private static readonly TimeSpan LongAfterReaping = TimeSpan.FromMinutes(2);

    /// <summary>Sibling explosion: values multiply when fallbacks coordinate and hand off writes (riak_kv#1648, riak_kv#746).</summary>
    [Fact]
    public void Repeated_handoffs_do_not_multiply_siblings()
    {
        using var scenario = Scenario.Start(Engine, nodes: 6);
        var primaries = scenario.PreferenceList.Take(3).ToList();
        var fallback = scenario.PreferenceList[4];
        var clock = scenario.Put(primaries[0], "0", VersionVector.Empty).CausalContext;
        for (var round = 1; round <= 15; round++)
        {
            primaries.ForEach(node => node.Crash());
            clock = Written(scenario.Put(fallback, $"{round} by a fallback", clock)).CausalContext;
            clock = Written(scenario.Put(scenario.PreferenceList[3], $"{round} by another", clock)).CausalContext;
            primaries.ForEach(node => node.Start());
            scenario.RunUntil(() => scenario.Cluster.AllUp && scenario.IsConverged(Scenario.SomeKey), "the hints are delivered");

            var read = scenario.Get(primaries[round % 3]);
            Assert.Equal([$"{round} by another"], Scenario.ValuesOf(read.Versions));
            clock = read.CausalContext;
        }
    }

    /// <summary>
    /// Guards against resurrection: a hint on a node that was down during a delete must not bring the value back (scylladb#23712).
    /// </summary>
    [Fact]
    [Trait("Tier", "CI")]
    public void Old_hint_does_not_resurrect_a_deleted_value()
    {
        using var scenario = Scenario.Start(Engine);
        var coordinator = scenario.PreferenceList[0];
        var absent = scenario.PreferenceList[1];
        var fallback = scenario.PreferenceList[3];
        absent.Crash();
        var written = Written(scenario.Put(coordinator, "deleted later", VersionVector.Empty, quorum: 3));
        Assert.Equal(1, Scenario.CountHintsAt(fallback));
        fallback.Crash();
        absent.Start();
        scenario.RunUntil(() => !Scenario.StoredAt(absent).IsEmpty, "anti-entropy brings the absent replica up to date");

        Assert.Equal(OperationStatus.Deleted, scenario.Delete(coordinator, written.CausalContext).Status);
        scenario.Run(LongAfterReaping);
        Assert.All(scenario.PreferenceList.Take(3), node => Assert.True(Scenario.StoredAt(node).IsTombstone));
        Assert.True(
            scenario.Cluster.Nodes.Where(node => node.IsUp).Sum(node => node.Engine!.Admin.PendingTombstones.MemberUnreachable) > 0);

        fallback.Start();
        scenario.RunUntil(
            () => Everywhere(scenario, node => Scenario.CountHintsAt(node) == 0 && Scenario.StoredAt(node).IsEmpty),
            "the tombstone is reaped");
        scenario.Run(LongAfterReaping);
        Assert.All(scenario.PreferenceList, node => Assert.Equal(OperationStatus.NotFound, scenario.Get(node).Status));
    }

    /// <summary>
    /// Reaping must neither leave tombstones forever (riak_kv#311, riak_kv#1850), nor let an old tombstone delete a later write, which Riak
    /// calls a "doomstone" (riak_kv#679).
    /// </summary>
    [Fact]
    [Trait("Tier", "CI")]
    public void Recreated_key_survives_the_reaping_of_its_tombstone()
    {
        using var scenario = Scenario.Start(Engine);
        var coordinator = scenario.PreferenceList[0];
        var absent = scenario.PreferenceList[2];
        var written = Written(scenario.Put(coordinator, "first life", VersionVector.Empty, quorum: 3));
        absent.Crash();
        Assert.Equal(OperationStatus.Deleted, scenario.Delete(coordinator, written.CausalContext).Status);
        absent.Start();
        scenario.RunUntil(
            () => Everywhere(scenario, node => Scenario.StoredAt(node).IsEmpty && Scenario.CountHintsAt(node) == 0),
            "the tombstone is reaped");

        Written(scenario.Put(coordinator, "second life", VersionVector.Empty));
        scenario.Run(LongAfterReaping);
        Assert.All(scenario.PreferenceList.Take(3), node => Assert.Equal(["second life"], Scenario.ValuesOf(Scenario.StoredAt(node))));
    }

    /// <summary>Hint storm: a returning node is overwhelmed by the hints that were stored for it (scylladb#8863, scylladb#10429).</summary>
    [Fact]
    public void Returning_node_serves_clients_while_it_receives_hints()
    {
        const int keys = 600;
        using var scenario = Scenario.Start(Engine with { ExchangeIntervalMs = 600_000 });
        var back = scenario.PreferenceList[1];
        var others = scenario.Cluster.Nodes.Where(node => node != back).ToList();
        back.Crash();
        for (var number = 0; number < keys; number++)
        {
            var key = Key.FromText($"key {number}");
            Written(scenario.Execute(others[number % others.Count], WriteKey.Put(key, null, "1"u8.ToArray(), VersionVector.Empty)));
        }

        var hints = others.Sum(Scenario.CountHintsAt);
        Assert.InRange(hints, keys / 3, keys);

        back.Start();
        scenario.RunUntil(() => back.Engine is { NotServingReason: null }, "the node serves again");
        var mostAtOnce = 0;
        var slowest = TimeSpan.Zero;
        while (others.Sum(Scenario.CountHintsAt) > 0)
        {
            mostAtOnce = Math.Max(mostAtOnce, scenario.Cluster.Network.ListenerAt(back.NodeId)!.RequestsInProgress.Count);
            var begun = scenario.Now;
            Assert.Equal(OperationStatus.NotFound, scenario.Execute(back, new ReadKey(Key.FromText("unknown"), null)).Status);
            slowest = scenario.Now - begun > slowest ? scenario.Now - begun : slowest;
            scenario.Run(TimeSpan.FromMilliseconds(3));
        }

        // Check that the returning node was never flooded: each peer may have only its limit of hint deliveries in flight, plus a heartbeat
        // and a client's read.
        Assert.InRange(mostAtOnce, 1, others.Count * (Engine.MaxHandoffInFlight + 2));
        Assert.InRange(slowest, TimeSpan.Zero, TimeSpan.FromMilliseconds(200));
    }

    /// <summary>
    /// Counter reuse: if a node that lost its disk restarts its version counters at one, its new writes look obsolete and are dropped
    /// (riak_kv#679).
    /// </summary>
    [Fact]
    public void Write_at_a_node_that_lost_its_disk_does_not_overwrite_its_earlier_write()
    {
        using var scenario = Scenario.Start(Engine);
        var node = scenario.PreferenceList[0];
        var clock = VersionVector.Empty;
        for (var number = 0; number < 5; number++)
        {
            clock = Written(scenario.Put(node, $"before {number}", clock)).CausalContext;
        }

        node.LoseDisk();
        node.Start();
        scenario.RunUntil(() => node.IsUp && node.Engine!.NotServingReason is null, "the node is back");

        // Write without a causal context, before the node has recovered its old record.
        Written(scenario.Put(node, "after", VersionVector.Empty));
        scenario.RunUntil(() => scenario.IsConverged(Scenario.SomeKey), "the replicas converge");
        Assert.All(
            scenario.PreferenceList.Take(3), replica => Assert.Equal(["after", "before 4"], Scenario.ValuesOf(Scenario.StoredAt(replica))));
    }

    /// <summary>
    /// Actor reuse: a node that has lost a record, for example by a restore, repeats the dots that it issued before (riak_kv#679).
    /// </summary>
    [Fact]
    public void Key_recreated_after_its_tombstone_was_reaped_gets_a_new_version_vector_actor()
    {
        using var scenario = Scenario.Start(Engine);
        var coordinator = scenario.PreferenceList[0];
        var actors = new HashSet<Actor>();
        for (var life = 0; life < 4; life++)
        {
            var written = Written(scenario.Put(coordinator, $"life {life}", VersionVector.Empty));
            var dot = Assert.Single(written.Versions.Siblings).Dot;
            Assert.True(actors.Add(dot.Actor), $"{dot} reuses an actor.");
            Assert.Equal(OperationStatus.Deleted, scenario.Delete(coordinator, written.CausalContext).Status);
            scenario.RunUntil(() => Everywhere(scenario, node => Scenario.StoredAt(node).IsEmpty), "the tombstone is reaped");
        }
    }

    /// <summary>
    /// Guards against a failure known from timestamp-based stores (scylladb#3118, scylladb#10966): after a clock jumps backwards, later
    /// writes and deletes lose against earlier writes.
    /// </summary>
    [Fact]
    public void Clock_that_runs_backwards_does_not_affect_versions()
    {
        using var scenario = Scenario.Start(Engine);
        var coordinator = scenario.PreferenceList[0];
        var clock = Written(scenario.Put(coordinator, "at noon", VersionVector.Empty)).CausalContext;

        coordinator.WallClock.Skew = -TimeSpan.FromHours(5);
        clock = Written(scenario.Put(coordinator, "in the morning", clock)).CausalContext;
        Assert.All(scenario.PreferenceList, node => Assert.Equal(["in the morning"], Scenario.ValuesOf(scenario.Get(node).Versions)));

        coordinator.WallClock.Skew = -TimeSpan.FromHours(9);
        Assert.Equal(OperationStatus.Deleted, scenario.Delete(coordinator, clock).Status);
        Assert.All(scenario.PreferenceList, node => Assert.Equal(OperationStatus.NotFound, scenario.Get(node).Status));
        scenario.RunUntil(() => Everywhere(scenario, node => Scenario.StoredAt(node).IsEmpty), "the tombstone is reaped despite the clock");
    }

    private static bool Everywhere(Scenario scenario, Func<SimulatedNode, bool> condition) =>
        scenario.Cluster.AllUp && scenario.Cluster.Nodes.All(condition);

    private static OperationResult Written(OperationResult result)
    {
        Assert.Equal(OperationStatus.Written, result.Status);
        return result;
    }
}
