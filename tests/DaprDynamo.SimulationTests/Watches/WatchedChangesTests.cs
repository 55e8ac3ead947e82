using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Watches;

/// <summary>Tests change streams while nodes crash and restart, and while the ring changes.</summary>
public class WatchedChangesTests
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

    [Fact]
    public void Stream_emits_every_key_while_a_member_dies_and_returns()
    {
        using var scenario = Scenario.Start(Engine);
        var nodes = scenario.Cluster.Nodes;
        var keys = ManyKeys.Of(60);
        var reader = scenario.Watch(nodes[0]);

        scenario.WriteAll(nodes[1], keys, "1");
        nodes[3].Crash();
        scenario.WriteAll(nodes[1], keys, "2");
        nodes[3].Start();
        scenario.WriteAll(nodes[2], keys, "3");

        scenario.RunUntilEmitted(reader, keys);
        Assert.False(reader.HasGap);
    }

    [Fact]
    public void Stream_emits_every_key_while_members_join_and_leave()
    {
        using var scenario = Scenario.Start(Engine);
        var nodes = scenario.Cluster.Nodes;
        var keys = ManyKeys.Of(60);
        var reader = scenario.Watch(nodes[0]);

        scenario.WriteAll(nodes[1], keys, "1");
        var newcomer = scenario.Join();
        scenario.WriteAll(nodes[1], keys, "2");
        scenario.RunUntil(
            () => scenario.Cluster.View.Members.GetValueOrDefault(newcomer.NodeId) is { State: MemberState.Ready },
            "the new node has joined");
        var before = reader.Events.Count;
        scenario.Leave(nodes[4]);
        scenario.WriteAll(newcomer, keys, "3");
        scenario.RunUntil(() => nodes[4].Engine!.Admin.HasLeftCluster, "the node has left");
        scenario.Destroy(nodes[4]);
        scenario.WriteAll(newcomer, keys, "4");

        scenario.RunUntilEmitted(reader, keys);
        Assert.False(reader.HasGap);
        Assert.InRange(reader.Events.Count - before, keys.Count, 4 * keys.Count);
    }

    [Fact]
    public void Copying_keys_to_a_joining_node_emits_no_events()
    {
        using var scenario = Scenario.Start(Engine);
        var keys = ManyKeys.Of(60);
        scenario.WriteAll(scenario.Cluster.Nodes[1], keys, "1");
        scenario.Run(TimeSpan.FromSeconds(1));
        var reader = scenario.Watch(scenario.Cluster.Nodes[0]);

        var newcomer = scenario.Join();
        scenario.RunUntil(
            () => scenario.Cluster.View.Members.GetValueOrDefault(newcomer.NodeId) is { State: MemberState.Ready },
            "the new node has joined");
        scenario.Run(TimeSpan.FromSeconds(10));

        Assert.Empty(reader.Events);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Events_of_a_key_stay_in_order_when_a_stream_resumes_after_its_node_crashes()
    {
        using var scenario = Scenario.Start(Engine);
        var nodes = scenario.Cluster.Nodes;
        var reader = scenario.Watch(nodes[0], "some");
        var tags = new List<RecordTag?>();
        var emitted = new List<RecordTag?>();
        var seen = VersionVector.Empty;
        for (var i = 0; i < 40; i++)
        {
            var put = scenario.Put(nodes[1 + (i % 4)], $"{i}", seen);
            Assert.Equal(OperationStatus.Written, put.Status);
            seen = put.CausalContext;
            tags.Add(RecordTag.Of(put.Versions));
            if (i % 10 == 9)
            {
                // Collect the events so far, then crash the node that serves the stream and resume the stream on another node. Restart the
                // crashed node before the next iteration, so that only one node is ever down.
                emitted.AddRange(reader.Events.Select(change => change.Tag));
                var died = nodes[(i / 10) % 2 * 4];
                var next = nodes[((i / 10) + 1) % 2 * 4];
                var position = reader.Position;
                died.Crash();
                reader = scenario.Watch(next, "some", position);
                scenario.Run(TimeSpan.FromSeconds(40));
                died.Start();
                scenario.RunUntil(() => died.Engine?.NotServingReason is null && died.IsUp, "the node serves requests again");
                scenario.Run(TimeSpan.FromSeconds(40));
            }
        }

        scenario.RunUntil(() => reader.Events is [.., var last] && last.Tag == tags[^1], "the last state is emitted");
        emitted.AddRange(reader.Events.Select(change => change.Tag));
        var indexes = emitted.ConvertAll(tag => tags.IndexOf(tag));
        Assert.Equal(indexes.Order(), indexes);
        Assert.DoesNotContain(-1, indexes);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Watch_resumes_on_another_node_ten_minutes_after_its_node_crashed()
    {
        using var scenario = Scenario.Start(Engine);
        var nodes = scenario.Cluster.Nodes;
        var keys = ManyKeys.Of(30);
        var first = scenario.Watch(nodes[0]);
        scenario.Run(TimeSpan.FromSeconds(1));
        nodes[0].Crash();
        scenario.WriteAll(nodes[1], keys, "1");
        scenario.Run(TimeSpan.FromMinutes(10));

        var second = scenario.Watch(nodes[2], "key", first.Position);

        scenario.RunUntilEmitted(second, keys);
        Assert.False(second.HasGap);
    }

    [Fact]
    public void Write_stored_only_on_a_crashed_member_is_emitted_after_that_member_restarts()
    {
        using var scenario = Scenario.Start(Engine with { ExchangeIntervalMs = 2_000, SloppyQuorum = false });
        var walk = scenario.PreferenceList;
        var reader = scenario.Watch(walk[4], "some");
        HashSet<string> one = [walk[0].NodeId];
        var others = scenario.Cluster.Nodes.Select(node => node.NodeId).Except(one).ToHashSet();
        List<Action> heal = [scenario.Cluster.Network.Conditions.Cut(one, others), scenario.Cluster.Network.Conditions.Cut(others, one)];
        var put = scenario.Put(walk[0], "1", VersionVector.Empty, quorum: 1);
        walk[0].Crash();
        heal.ForEach(end => end());

        walk[0].Start();

        scenario.RunUntil(() => reader.Events is [.., var last] && last.Tag == RecordTag.Of(put.Versions), "the write is emitted");
    }
}
