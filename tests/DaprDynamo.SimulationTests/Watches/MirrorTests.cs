using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Watches;

/// <summary>Tests faults that could make a client's local copy of a key prefix diverge from the store.</summary>
public class MirrorTests
{
    private static readonly StorageNodeOptions Engine = new();

    [Fact]
    public void Watch_does_not_emit_a_stale_hinted_value_while_all_replicas_are_unreachable()
    {
        using var scenario = Scenario.Start(Engine, nodes: 7);
        var walk = scenario.PreferenceList;
        Isolate(scenario, [walk[2]]);
        scenario.Write(walk[0], Scenario.SomeKey, "1");
        scenario.RunSeconds(1);

        // Isolate the fallback node, so that it keeps its hint and misses the next write. The stream will later read that node's change log
        // from the beginning.
        Isolate(scenario, [walk[3]]);
        scenario.Write(walk[0], Scenario.SomeKey, "2");
        scenario.RunSeconds(1);
        var reader = scenario.Watch(walk[6], from: scenario.PositionAt(walk[6]));
        Isolate(scenario, walk.Take(3));
        Isolate(scenario, []);

        var newest = RecordTag.Of(scenario.Execute(walk[0], new ReadKey(Scenario.SomeKey, null)).Versions);
        Assert.Equal([newest], reader.Events.Select(static change => change.Tag));
    }

    [Fact]
    public void Stream_stays_open_when_members_unreachable_at_its_start_become_reachable()
    {
        using var scenario = Scenario.Start(Engine, nodes: 7);
        var walk = scenario.PreferenceList;
        Isolate(scenario, walk.Take(3));
        var reader = scenario.Watch(walk[6], from: scenario.PositionAt(walk[6]));

        Isolate(scenario, []);

        Assert.False(reader.HasEnded);
    }

    [Fact]
    public void TTL_write_rejected_by_a_full_disk_emits_no_watch_event()
    {
        using var scenario = Scenario.Start(Engine, nodes: 1);
        var node = scenario.Cluster.Nodes[0];
        var reader = scenario.Watch(node);
        scenario.RunSeconds(2);
        var put = WriteKey.Put(Scenario.SomeKey, null, "1"u8.ToArray(), VersionVector.Empty);

        node.Disk.IsFull = true;
        var result = scenario.Execute(node, put with { ExpiresAtMs = node.Engine!.ClusterTimeMs!.Value + 2_000 });
        node.Disk.IsFull = false;
        scenario.RunSeconds(10);

        Assert.Equal(OperationStatus.StoreFull, result.Status);
        Assert.Empty(reader.Events);
    }

    [Fact]
    public void Stream_catches_up_without_retry_delays_on_changes_that_former_replicas_logged()
    {
        using var scenario = Scenario.Start(Engine with { Watches = new() { PageSizeBytes = 50, MaxPendingKeysPerStream = 1 } }, nodes: 3);
        var first = scenario.Cluster.Nodes[0];
        var keys = ManyKeys.Of(40);
        var position = scenario.PositionAt(first);
        scenario.WriteAll(first, keys);
        var joiners = Enumerable.Range(0, 6).Select(_ => scenario.Join()).ToList();
        scenario.RunUntil(() => scenario.Cluster.View.Ring.OldRing.Members.Length == 3 + joiners.Count, "all have joined");
        scenario.RunSeconds(10);

        var reader = scenario.Watch(first, from: position);
        // A single retry would take a second of simulated time.
        scenario.RunSeconds(0.9);

        Assert.All(keys, key => Assert.NotEmpty(reader.EventsFor(key)));
    }

    /// <summary>Isolates the given nodes instead of the previous ones, and runs until the failure detectors have noticed.</summary>
    private static void Isolate(Scenario scenario, IEnumerable<SimulatedNode> nodes)
    {
        scenario.Cluster.Network.Conditions.Isolate(nodes.Select(static node => node.NodeId).ToHashSet());
        scenario.RunSeconds(10);
    }
}
