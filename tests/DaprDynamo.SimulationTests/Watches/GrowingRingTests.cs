using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Watches;

/// <summary>A ring of one member logs a write only once, and its copy to the members that join is not logged.</summary>
public sealed class GrowingRingTests : IDisposable
{
    private readonly Scenario _scenario = Scenario.Start(new StorageNodeOptions(), nodes: 1);
    private readonly Action _allowJoins;

    public GrowingRingTests()
    {
        _allowJoins = _scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request is PrepareChange);
        _scenario.Join();
        _scenario.Join();
        _scenario.RunSeconds(10);
    }

    private SimulatedNode First => _scenario.Cluster.Nodes[0];

    private SimulatedNode Second => _scenario.Cluster.Nodes[1];

    public void Dispose() => _scenario.Dispose();

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public void Resumed_watch_emits_a_write_of_the_small_ring_or_reports_a_gap(bool isPositionOfList, bool losesLog)
    {
        var position = isPositionOfList ? _scenario.PositionAt(First) : _scenario.Watch(First).Position;
        WriteAndGrow(losesLog);

        AssertOutcome(_scenario.Watch(Second, from: position), isGap: losesLog);
    }

    [Fact]
    public void Position_from_before_the_first_log_is_read_again_still_reveals_the_gap()
    {
        var position = _scenario.PositionAt(First);
        WriteAndGrow(losesLog: true);
        var unblock = BlockLogOfFirst();
        var interrupted = _scenario.Watch(Second, from: position);
        _scenario.RunSeconds(15);
        var later = Assert.IsType<ChangePosition>(interrupted.Position);
        unblock();

        AssertOutcome(_scenario.Watch(Second, from: later), isGap: true);
    }

    [Fact]
    public void Connected_watch_reports_a_loss_that_it_notices_only_after_the_growth()
    {
        var reader = _scenario.Watch(Second);
        _scenario.RunSeconds(3);
        var unblock = BlockLogOfFirst();
        _scenario.RunSeconds(3);
        WriteAndGrow(losesLog: true);
        _scenario.RunSeconds(15);
        unblock();

        AssertOutcome(reader, isGap: true);
    }

    [Fact]
    public void Crash_of_one_member_is_no_gap_once_the_watch_has_read_past_the_growth()
    {
        var reader = _scenario.Watch(Second);
        WriteAndGrow(losesLog: false);
        _scenario.RunSeconds(25);

        _scenario.RestartAfterCrash(First);

        AssertOutcome(reader, isGap: false);
        Assert.Equal(3, reader.Position!.FeedPositionsByNode.Count);
    }

    private Action BlockLogOfFirst() =>
        _scenario.Cluster.Network.Conditions.Block((_, to, request) => to == First.NodeId && request is ReadChanges);

    private void WriteAndGrow(bool losesLog)
    {
        Assert.Single(_scenario.Cluster.View.ReadPlacement.Members);
        _scenario.Write(First, Scenario.SomeKey);
        if (losesLog)
        {
            _scenario.RestartAfterCrash(First);
        }

        _allowJoins();
        _scenario.RunUntil(() => Second.Engine!.Membership.Current.ReadPlacement.Members.Length == 3, "both nodes have joined");
    }

    private void AssertOutcome(ChangeReader reader, bool isGap)
    {
        _scenario.RunSeconds(30);
        Assert.Equal((isGap, !isGap), (reader.HasGap, reader.EventsFor(Scenario.SomeKey).Count > 0));
    }
}
