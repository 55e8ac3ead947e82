using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Watches;

/// <summary>Each change causes exactly one event of the correct kind, and no event is emitted without a change.</summary>
public class EventKindTests
{
    private static readonly StorageNodeOptions Engine = new();
    private static readonly Key TheKey = Scenario.SomeKey;

    [Fact]
    public void New_key_that_has_reached_only_one_replica_is_reported_as_created()
    {
        using var scenario = Scenario.Start(Engine);
        var walk = scenario.PreferenceList;
        var reader = scenario.Watch(walk[1]);
        scenario.Cluster.Network.Conditions.Cut(new HashSet<string> { walk[2].NodeId }, new HashSet<string> { walk[0].NodeId });
        scenario.Cluster.Network.Conditions.AddLatency(walk[0].NodeId, TimeSpan.FromMilliseconds(20));
        walk[1].Disk.IsFull = true;

        scenario.Put(walk[2], "1", VersionVector.Empty, quorum: 1);
        scenario.RunSeconds(3);
        walk[1].Disk.IsFull = false;
        scenario.Cluster.Network.Conditions.Heal();
        scenario.RunSeconds(60);

        Assert.Equal([ChangeKind.Created], reader.Kinds);
    }

    [Fact]
    public void Concurrent_creates_are_each_reported_once_on_every_node()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var nodes = scenario.Cluster.Nodes;
        var readers = nodes.Select(node => scenario.Watch(node)).ToList();

        scenario.ExecuteAll(ManyKeys.Of(300).Select(key => (nodes[0], (KeyOperation)WriteKey.Create(key, null, "1"u8.ToArray()))));
        scenario.RunSeconds(3);

        Assert.All(readers, reader => Assert.Equal(Enumerable.Repeat(ChangeKind.Created, 300), reader.Kinds));
    }

    [Theory]
    [InlineData(2.1)]
    [InlineData(10)]
    public void Write_after_an_expiry_is_reported_as_created(double afterSeconds)
    {
        using var scenario = Scenario.Start(Engine);
        var earlier = scenario.Watch(scenario.PreferenceList[3]);
        scenario.Write(scenario.PreferenceList[0], TheKey, ttlSeconds: 2);
        scenario.RunSeconds(afterSeconds);
        var later = scenario.Watch(scenario.PreferenceList[4]);

        scenario.Write(scenario.PreferenceList[0], TheKey, "2");
        scenario.RunSeconds(5);

        Assert.Equal([ChangeKind.Created], later.Kinds);
        Assert.Equal(ChangeKind.Created, earlier.Kinds[^1]);
    }

    [Theory]
    [InlineData(false, ChangeKind.Expired)]
    [InlineData(true, ChangeKind.Updated)]
    public void Expiry_that_every_replica_logs_is_read_once(bool hasLastingSibling, ChangeKind expected)
    {
        using var scenario = Scenario.Start(Engine);
        var keys = ManyKeys.Of(20);
        var watcher = scenario.Cluster.Nodes[0];
        var reader = scenario.Watch(watcher);
        scenario.WriteAll(watcher, keys, ttlSeconds: 5);
        foreach (var key in keys.Where(_ => hasLastingSibling))
        {
            scenario.Execute(watcher, WriteKey.Put(key, null, "2"u8.ToArray(), VersionVector.Empty));
        }

        scenario.RunSeconds(2);
        var eventCount = reader.Events.Count;
        List<(string NodeId, Key Key)> reads = [];
        scenario.Cluster.Network.OnRequestSending += (_, to, request) =>
            reads.AddRange(request is ReadReplica read ? [(to, read.Key)] : []);

        scenario.RunSeconds(8);

        Assert.Equal(Enumerable.Repeat(expected, keys.Count), reader.Kinds.Skip(eventCount));
        Assert.Distinct(reads);
    }

    [Fact]
    public void Late_write_that_has_expired_and_replaces_the_last_live_sibling_is_reported()
    {
        using var scenario = Scenario.Start(Engine);
        var walk = scenario.PreferenceList;
        var reader = scenario.Watch(walk[0]);
        var lasting = scenario.Put(walk[0], "lasting", VersionVector.Empty, quorum: 3).CausalContext;
        var nowMs = walk[0].Engine!.ClusterTimeMs!.Value;
        scenario.Execute(walk[0], WriteKey.Put(TheKey, null, "1"u8.ToArray(), VersionVector.Empty) with { ExpiresAtMs = nowMs + 15_000 });
        scenario.RunSeconds(1);
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { walk[3].NodeId, walk[4].NodeId });
        scenario.RunSeconds(4);

        scenario.Execute(walk[3], WriteKey.Put(TheKey, null, "2"u8.ToArray(), lasting) with { ExpiresAtMs = nowMs + 10_000 });
        scenario.RunSeconds(20);
        scenario.Cluster.Network.Conditions.Heal();
        scenario.RunSeconds(60);

        Assert.Equal(ChangeKind.Expired, reader.Kinds[^1]);
    }

    [Fact]
    public void Deleted_key_is_not_reported_again_at_its_old_expiry()
    {
        using var scenario = Scenario.Start(Engine);
        scenario.Write(scenario.PreferenceList[0], TheKey, ttlSeconds: 12);
        scenario.Delete(scenario.PreferenceList[0]);
        scenario.RunSeconds(1);
        var reader = scenario.Watch(scenario.PreferenceList[4]);

        scenario.RunSeconds(30);

        Assert.Empty(reader.Events);
        Assert.False(reader.HasEnded);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Node_restart_emits_no_event_for_values_that_expired_earlier(bool isGraceful)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var nodes = scenario.Cluster.Nodes;
        scenario.WriteAll(nodes[0], ManyKeys.Of(20), ttlSeconds: 1);
        scenario.RunSeconds(8);
        var reader = scenario.Watch(nodes[1]);

        Action<Scenario, SimulatedNode, double> restart = isGraceful ? WatchScenario.RestartGracefully : WatchScenario.RestartAfterCrash;
        restart(scenario, nodes[2], 0);
        scenario.RunSeconds(20);

        Assert.Empty(reader.Events);
        Assert.False(reader.HasEnded);
    }

    [Fact]
    public void Renewals_cause_no_event_and_the_final_expiry_causes_one()
    {
        using var scenario = Scenario.Start(Engine);
        scenario.Write(scenario.PreferenceList[0], TheKey, ttlSeconds: 5);
        scenario.RunSeconds(1);
        var reader = scenario.Watch(scenario.PreferenceList[4]);

        for (var i = 0; i < 10; i++)
        {
            scenario.Renew(scenario.PreferenceList[i % 5], TheKey, ttlSeconds: 5);
            scenario.RunSeconds(2);
        }

        Assert.Empty(reader.Events);
        scenario.RunSeconds(10);
        Assert.Equal([ChangeKind.Expired], reader.Kinds);
    }

    [Fact]
    public void Slow_watcher_gets_a_created_event_even_if_the_TTL_was_renewed_since()
    {
        using var scenario = Scenario.Start(Engine);
        var at = scenario.PreferenceList[4];
        var stream = at.Engine!.Watches.ReadChangesAsync(null, null, CancellationToken.None).GetAsyncEnumerator();
        scenario.Invoke(at, _ => stream.MoveNextAsync().AsTask());
        scenario.Write(scenario.PreferenceList[0], Key.FromText("first"));
        scenario.RunSeconds(1);

        // Request one event, and write a second key while that request is pending. The stream starts to read the second key, but is then
        // suspended until the client requests another event.
        var next = scenario.Invoke(at, _ => Task.FromResult(stream.MoveNextAsync().AsTask()));
        scenario.Cluster.Network.Conditions.AddLatency(at.NodeId, TimeSpan.FromMilliseconds(20));
        scenario.Write(scenario.PreferenceList[0], TheKey, ttlSeconds: 3);
        scenario.RunUntil(() => next.IsCompleted, "the first event is emitted");
        scenario.RunSeconds(1);
        scenario.Renew(scenario.PreferenceList[0], TheKey, ttlSeconds: 60);
        scenario.RunSeconds(5);
        scenario.Invoke(at, _ => stream.MoveNextAsync().AsTask());

        Assert.Equal([(TheKey, ChangeKind.Created)], stream.Current.Changes.Select(change => (change.Key, change.Kind)));
    }

    [Fact]
    public void Stream_emits_one_expired_event_when_a_strong_read_finds_an_expired_value()
    {
        using var scenario = Scenario.Start(Engine);
        scenario.Write(scenario.PreferenceList[0], TheKey, ttlSeconds: 3);
        scenario.RunSeconds(1);
        var reader = scenario.Watch(scenario.PreferenceList[4]);
        scenario.RunSeconds(2.1);

        Assert.Equal(
            OperationStatus.NotFound,
            scenario.Execute(scenario.PreferenceList[0], new ReadKey(TheKey, null) { IsLinearizable = true }).Status);
        scenario.RunSeconds(10);

        Assert.Equal([ChangeKind.Expired], reader.Kinds);
    }

    [Fact]
    public void Value_that_has_expired_before_it_is_stored_is_reported_as_expired()
    {
        using var scenario = Scenario.Start(Engine);
        scenario.Write(scenario.PreferenceList[0], TheKey);
        scenario.RunSeconds(1);
        var reader = scenario.Watch(scenario.PreferenceList[4]);

        scenario.Write(scenario.PreferenceList[0], TheKey, "2", ttlSeconds: -5);
        scenario.RunSeconds(10);

        Assert.Equal([ChangeKind.Expired], reader.Kinds);
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(1, 2)]
    public void Read_repair_emits_a_duplicate_event_only_if_the_watch_no_longer_tracks_the_key(int retainedKeys, int events)
    {
        using var scenario =
            Scenario.Start(Engine with { SloppyQuorum = false, Watches = new() { MaxKeysForEventDeduplication = retainedKeys } });
        var walk = scenario.PreferenceList;
        ChangeReader[] readers = [scenario.Watch(walk[4]), scenario.Watch(walk[4])];
        walk[2].Disk.IsFull = true;
        scenario.Write(walk[0], TheKey);
        scenario.RunSeconds(30);

        walk[2].Disk.IsFull = false;
        scenario.RunSeconds(30);
        scenario.Execute(walk[0], new ReadKey(TheKey, 3));
        scenario.RunSeconds(3);

        Assert.All(readers, reader => Assert.Equal(events, reader.Events.Count));
    }

    /// <summary>The stream reads each log in pages that are far longer than its memory of whole states, as with 50,000 real keys.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Burst_of_writes_and_expiries_is_reported_once_per_key(int nodes)
    {
        var limits = new WatchLimits { MaxDeduplicatedKeysPerStream = 4, MaxPendingKeysPerStream = 4, PageSizeBytes = 500 };
        using var scenario = Scenario.Start(Engine with { Watches = limits }, nodes: nodes);
        var first = scenario.Cluster.Nodes[0];
        var keys = ManyKeys.Of(200);
        var position = scenario.PositionAt(first);
        var expiresAtMs = first.Engine!.ClusterTimeMs!.Value + 20_000;
        foreach (var key in keys)
        {
            scenario.Execute(first, WriteKey.Put(key, null, "1"u8.ToArray(), VersionVector.Empty) with { ExpiresAtMs = expiresAtMs });
        }

        var reader = scenario.Watch(first, from: position);
        scenario.RunSeconds(30);

        Assert.Equal(400, reader.Events.Count);
        Assert.All(keys, key => Assert.Equal([ChangeKind.Created, ChangeKind.Expired], reader.EventsFor(key).Select(each => each.Kind)));
    }

    [Fact]
    public void Every_expiry_is_reported_even_if_the_index_is_unavailable_when_it_is_due()
    {
        using var scenario = Scenario.Start(Engine with { Capacity = new() { MaxRecordsPerPage = 2 } }, nodes: 3);
        var nodes = scenario.Cluster.Nodes;
        var keys = ManyKeys.Of(100);
        var reader = scenario.Watch(nodes[1]);

        scenario.WriteAll(nodes[0], keys, ttlSeconds: 10);
        nodes.ToList().ForEach(node => node.Disk.IsBuildingIndex = true);
        scenario.RunSeconds(30);
        nodes.ToList().ForEach(node => node.Disk.IsBuildingIndex = false);
        scenario.RunSeconds(5);

        Assert.All(
            keys, key => Assert.Equal([ChangeKind.Created, ChangeKind.Expired], reader.EventsFor(key).Select(change => change.Kind)));
    }

    [Fact]
    [Trait("Tier", "Release")]
    public void Expiry_is_reported_after_70_000_renewals_of_another_key()
    {
        using var scenario = Scenario.Start(Engine, nodes: 1);
        var node = scenario.Cluster.Nodes[0];
        var lease = Key.FromText(new string('k', 1000));
        scenario.Write(node, lease, ttlSeconds: 3600);
        for (var i = 1; i <= 70_000; i++)
        {
            scenario.Renew(node, lease, ttlSeconds: 3600 + i);
        }

        var reader = scenario.Watch(node);
        scenario.Write(node, TheKey, ttlSeconds: 2);
        scenario.RunSeconds(30);

        Assert.Equal([ChangeKind.Created, ChangeKind.Expired], reader.Kinds);
    }

    [Fact]
    public void Resumed_watch_catches_up_promptly_with_a_small_background_budget()
    {
        using var scenario = Scenario.Start(Engine with { MaxBackgroundTasks = 4 }, nodes: 3);
        var node = scenario.Cluster.Nodes[0];
        var position = scenario.PositionAt(node);
        var keys = ManyKeys.Of(100);
        scenario.WriteAll(node, keys);

        var reader = scenario.Watch(node, from: position);
        scenario.RunSeconds(3);

        Assert.Equal(keys.Count, reader.Events.Count);
    }

    [Fact]
    public void Resumed_watch_reports_a_value_that_expired_while_the_only_node_was_stopped()
    {
        using var scenario = Scenario.Start(Engine, nodes: 1);
        var node = scenario.Cluster.Nodes[0];
        scenario.Write(node, TheKey, ttlSeconds: 10);
        scenario.RunSeconds(2);
        var position = scenario.PositionAt(node);

        scenario.RestartGracefully(node, downSeconds: 30);
        var reader = scenario.Watch(node, from: position);
        scenario.RunSeconds(5);

        Assert.Equal([ChangeKind.Expired], reader.Kinds);
    }
}
