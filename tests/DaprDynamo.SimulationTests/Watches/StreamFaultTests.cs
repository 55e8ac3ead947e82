using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Watches;

/// <summary>Despite network partitions and restarts, a stream either delivers each key's newest state, reports a gap, or ends.</summary>
public class StreamFaultTests
{
    private static readonly StorageNodeOptions Engine = new();
    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(40);

    [Fact]
    [Trait("Tier", "CI")]
    public void Writes_from_across_a_network_partition_are_emitted_after_it_heals()
    {
        using var scenario = Scenario.Start(Engine);
        var nodes = scenario.Cluster.Nodes;
        scenario.WriteAll(nodes[0], Keys);
        var clocks = Keys.ToDictionary(static key => key, key => scenario.Execute(nodes[0], new ReadKey(key, null)).CausalContext);
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { nodes[0].NodeId, nodes[1].NodeId });
        scenario.RunSeconds(10);
        var written =
            Keys.Where(key => scenario.Execute(nodes[0], WriteKey.Put(key, null, "2"u8.ToArray(), clocks[key])).HasWritten).ToList();
        scenario.Run(TimeSpan.FromMinutes(16));
        var reader = scenario.Watch(nodes[2]);

        scenario.Cluster.Network.Conditions.Isolate(null);
        scenario.RunSeconds(30);

        Assert.NotEmpty(written);
        scenario.RunUntilEmitted(reader, written);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Write_that_reaches_its_replicas_as_a_hint_is_emitted_once_as_created()
    {
        // Anti-entropy could bring the write to the last replica before the watch starts.
        using var scenario = Scenario.Start(Engine with { ExchangeIntervalMs = 3_600_000 });
        var walk = scenario.PreferenceList;
        scenario.Run(TimeSpan.FromMinutes(16));
        HashSet<string> writers = [walk[0].NodeId, walk[3].NodeId];
        HashSet<string> others = [walk[1].NodeId, walk[2].NodeId];
        scenario.Cluster.Network.Conditions.Cut(writers, others);
        scenario.Cluster.Network.Conditions.Cut(others, writers);
        scenario.RunSeconds(10);
        scenario.Write(walk[0], Scenario.SomeKey);
        scenario.RunSeconds(1);

        // Start the watch only after the write has been recorded in the change logs. The write itself then causes no event, so any event
        // must come from the later delivery of its hint.
        Assert.Contains(walk.Take(3), static replica => Scenario.StoredAt(replica).IsEmpty);
        var reader = scenario.Watch(walk[4]);
        scenario.Cluster.Network.Conditions.Heal();
        scenario.RunSeconds(60);

        Assert.False(reader.HasEnded);
        Assert.Equal([ChangeKind.Created], reader.Kinds);
    }

    [Fact]
    public void Resumed_stream_does_not_stall_when_a_key_with_a_TTL_is_rewritten_repeatedly()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var nodes = scenario.Cluster.Nodes;
        var second = 0;
        RunWithLease(seconds: 12);

        // Resume six streams from change feed positions that are one second apart. At least one stream should then read a part of the
        // change log that reports only the expiry of an already overwritten value, and no write.
        var readers = new List<ChangeReader>();
        for (var i = 0; i < 6; i++)
        {
            var position = scenario.PositionAt(nodes[2]);
            RunWithLease(seconds: 1);
            readers.Add(scenario.Watch(nodes[2], from: position));
        }

        scenario.Write(nodes[0], Keys[0]);
        RunWithLease(seconds: 30);

        Assert.All(readers, reader => Assert.Equal((1, false), (reader.EventsFor(Keys[0]).Count, reader.HasEnded)));

        void RunWithLease(int seconds)
        {
            for (var end = second + seconds; second < end; second++)
            {
                if (second % 3 == 0)
                {
                    scenario.Write(nodes[0], Scenario.SomeKey, ttlSeconds: 10);
                }

                scenario.RunSeconds(1);
            }
        }
    }

    [Fact]
    public void Unreadable_key_delays_no_other_key_and_is_emitted_after_the_stream_resumes()
    {
        using var scenario = Scenario.Start(Engine with { SloppyQuorum = false }, nodes: 7);
        var walk = scenario.PreferenceList;
        var reader = scenario.Watch(walk[6]);
        var replicas = walk.Take(3).Select(static node => node.NodeId).ToHashSet();
        var other = Keys.First(key => scenario.Cluster.View.PreferenceListOf(key).ReplicaIds.Count(replicas.Contains) <= 1);
        scenario.Cluster.Network.OnRequestSending = (from, _, request) =>
        {
            if (from == walk[6].NodeId && request is ReadReplica)
            {
                scenario.Cluster.Network.Conditions.Isolate(replicas);
            }
        };
        scenario.Write(walk[0], Scenario.SomeKey);
        scenario.RunSeconds(8);
        scenario.Cluster.Network.OnRequestSending = null;

        scenario.Write(walk[6], other);
        scenario.RunSeconds(1);
        Assert.Equal([other], reader.Events.Select(change => change.Key));

        scenario.RunUntil(() => reader.HasEnded, "the stream ends");
        scenario.Cluster.Network.Conditions.Isolate(null);
        scenario.RunSeconds(5);
        scenario.RunUntilEmitted(scenario.Watch(walk[5], from: reader.Position), [Scenario.SomeKey]);
    }

    [Fact]
    public void Streams_and_long_polls_end_on_a_node_that_is_cut_off()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var node = scenario.Cluster.Nodes[0];
        var reader = scenario.Watch(node);
        using var poll = node.Engine!.Watches.Watch(new ReadKey(Scenario.SomeKey, null));

        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { node.NodeId });
        scenario.RunSeconds(10);

        Assert.Equal((true, false, true), (reader.HasEnded, reader.HasGap, poll.IsDisconnectedFromCluster));
        Assert.Null(scenario.Watch(node).Position);

        scenario.Cluster.Network.Conditions.Isolate(null);
        scenario.RunSeconds(10);
        Assert.False(scenario.Watch(node, from: reader.Position).HasEnded);
    }

    [Fact]
    public void Stream_ends_on_a_node_that_has_left()
    {
        using var scenario = Scenario.Start(Engine);
        var leaver = scenario.Cluster.Nodes[4];
        var reader = scenario.Watch(leaver);

        scenario.Leave(leaver);
        scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "the node has left");
        scenario.RunSeconds(2);

        Assert.Equal((true, false), (reader.HasEnded, reader.HasGap));
    }

    [Fact]
    public void Stream_resumes_from_its_position_after_a_graceful_restart_of_every_node()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var nodes = scenario.Cluster.Nodes;
        var position = scenario.PositionAt(nodes[0]);
        scenario.WriteAll(nodes[0], Keys);

        foreach (var node in nodes.Concat(nodes))
        {
            scenario.RestartGracefully(node);
        }

        scenario.RunSeconds(2);
        scenario.RunUntilEmitted(scenario.Watch(nodes[1], from: position), Keys);
    }

    [Fact]
    public void Resumed_stream_reports_a_gap_if_the_node_crashed_after_a_graceful_restart()
    {
        using var scenario = Scenario.Start(Engine, nodes: 1);
        var node = scenario.Cluster.Nodes[0];
        var position = scenario.PositionAt(node);
        scenario.RestartGracefully(node);
        scenario.Write(node, Scenario.SomeKey);

        scenario.RestartAfterCrash(node);

        Assert.True(scenario.Watch(node, from: position).HasGap);
    }

    [Fact]
    public void Open_stream_emits_all_keys_while_other_nodes_crash_and_restart_seconds_apart()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var nodes = scenario.Cluster.Nodes;
        var reader = scenario.Watch(nodes[0]);

        for (var i = 0; i < 4; i++)
        {
            scenario.WriteAll(nodes[0], Keys, $"{i}");
            scenario.RestartAfterCrash(nodes[1 + (i % 2)]);
            scenario.RunSeconds(5);
        }

        scenario.RunUntilEmitted(reader, Keys);
    }

    [Fact]
    public void Stream_reopened_at_the_current_position_after_a_gap_emits_all_later_changes()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var nodes = scenario.Cluster.Nodes;
        var reader = scenario.Watch(nodes[0]);
        nodes[1].Crash();
        scenario.RestartAfterCrash(nodes[2]);
        scenario.RestartAfterCrash(nodes[1]);
        scenario.RunUntil(() => reader.HasGap, "the gap is reported");

        var resumed = scenario.Watch(nodes[0], from: scenario.PositionAt(nodes[0]));
        scenario.WriteAll(nodes[0], Keys);

        scenario.RunUntilEmitted(resumed, Keys);
    }

    [Fact]
    public void Stream_opened_right_after_two_members_join_stays_open()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var at = scenario.Cluster.Nodes[0];
        scenario.Watch(at);
        scenario.Join();
        scenario.Join();
        scenario.RunUntil(() => at.Engine!.Membership.Current.MemberIds.Length == 5, "both nodes are members");

        Assert.False(scenario.Watch(at, from: scenario.PositionAt(at)).HasEnded);
    }

    [Fact]
    public void Watch_resumes_from_a_position_taken_while_two_nodes_were_down()
    {
        using var scenario = Scenario.Start(Engine);
        var nodes = scenario.Cluster.Nodes;
        nodes[3].Crash();
        nodes[4].Crash();
        scenario.RunSeconds(5);
        var position = scenario.PositionAt(nodes[0]);
        scenario.WriteAll(nodes[0], Keys);

        scenario.RestartAfterCrash(nodes[3]);
        scenario.RestartAfterCrash(nodes[4]);
        scenario.RunSeconds(5);

        scenario.RunUntilEmitted(scenario.Watch(nodes[1], from: position), Keys);
    }

    [Fact]
    public void Stream_resumes_while_two_of_five_nodes_are_unreachable()
    {
        using var scenario = Scenario.Start(Engine);
        var nodes = scenario.Cluster.Nodes;
        var old = scenario.PositionAt(nodes[0]);
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { nodes[3].NodeId, nodes[4].NodeId });
        scenario.RunSeconds(10);
        ChangeReader[] readers = [scenario.Watch(nodes[0], from: old), scenario.Watch(nodes[1], from: scenario.PositionAt(nodes[2]))];

        scenario.WriteAll(nodes[0], Keys);
        scenario.RunSeconds(2);
        Assert.All(readers, reader => Assert.Equal(Enumerable.Repeat(ChangeKind.Created, Keys.Count), reader.Kinds));

        scenario.Cluster.Network.Conditions.Isolate(null);
        scenario.RunSeconds(60);
        Assert.All(readers, reader => Assert.Equal((Keys.Count, false), (reader.Events.Count, reader.HasEnded)));
    }
}
