using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Watches;

/// <summary>Checks that a change stream does not repeat old events after a member has been down.</summary>
public class ReplayTests
{
    private static readonly StorageNodeOptions Engine = new();
    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(40);

    [Fact]
    public void Watch_opened_while_a_node_restarts_emits_no_events_for_earlier_expiries()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        var nodes = scenario.Cluster.Nodes;
        scenario.WriteAll(nodes[0], Keys, ttlSeconds: 1);
        scenario.RunSeconds(8);
        scenario.StopGracefully(nodes[3]);
        var reader = scenario.Watch(nodes[0], from: scenario.PositionAt(nodes[0]));

        scenario.RestartAfterCrash(nodes[3]);
        scenario.RunSeconds(20);

        Assert.Empty(reader.Events);
        Assert.False(reader.HasEnded);
    }

    [Fact]
    public void Watch_that_starts_while_all_replicas_of_a_key_restart_stays_open()
    {
        using var scenario = Scenario.Start(Engine, nodes: 7);
        var walk = scenario.PreferenceList;
        var replicas = walk.Take(3).ToList();
        scenario.WriteAll(walk[0], Keys);
        scenario.RunSeconds(1);
        replicas.ForEach(scenario.StopGracefully);
        var reader = scenario.Watch(walk[6]);

        replicas.ForEach(node => node.Start());
        scenario.RunSeconds(20);

        Assert.False(reader.HasEnded);
    }

    [Fact]
    public void Resumed_stream_reports_a_gap_only_after_two_nodes_lose_their_change_logs()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var nodes = scenario.Cluster.Nodes;
        var reader = scenario.Watch(nodes[0]);
        nodes[4].Crash();
        scenario.RestartAfterCrash(nodes[3]);
        scenario.WriteAll(nodes[0], Keys);
        scenario.RunSeconds(15);

        var resumed = scenario.Watch(nodes[1], from: reader.Position);
        scenario.RunSeconds(15);
        Assert.Equal((Keys.Count, 0, false), (reader.Events.Count, resumed.Events.Count, resumed.HasEnded));

        var position = resumed.Position;
        scenario.RestartAfterCrash(nodes[4]);
        var late = scenario.Watch(nodes[2], from: position);
        scenario.RunUntil(() => late.HasGap, "the two lost logs cause a gap");
    }

    [Fact]
    public void Stream_resumes_even_if_two_members_were_down_when_it_was_first_opened()
    {
        using var scenario = Scenario.Start(Engine, nodes: 7);
        var nodes = scenario.Cluster.Nodes;
        nodes[5].Crash();
        nodes[6].Crash();
        scenario.RunSeconds(5);
        var reader = scenario.Watch(nodes[0]);
        nodes[4].Crash();
        scenario.RestartAfterCrash(nodes[5]);
        scenario.RestartAfterCrash(nodes[6]);
        scenario.WriteAll(nodes[0], Keys);
        scenario.RunSeconds(15);

        var resumed = scenario.Watch(nodes[1], from: reader.Position);
        scenario.RunSeconds(15);

        Assert.Equal((0, false), (resumed.Events.Count, resumed.HasEnded));
    }
}
