using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class EventSelectionTests
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch;

    [Fact]
    public void Suspicions_while_a_local_cluster_starts_are_no_events()
    {
        var early = new HealthEvent("node-2", IsSuspect: true) { At = Start };
        var late = early with { At = Start.AddSeconds(20) };

        Assert.Equal([late], EventSelection.Of(ResponseOf(early, late), Start, startingUntil: Start.AddSeconds(10)));
        Assert.Equal([early, late], EventSelection.Of(ResponseOf(early, late), Start, startingUntil: null));
    }

    [Fact]
    public void States_of_members_are_no_events()
    {
        var response = ResponseOf(new MemberEvent("node-7", MemberState.Left, ChangePhase.None, IsRemoved: false) { At = Start });

        Assert.Empty(EventSelection.Of(response, Start, startingUntil: null));
    }

    [Fact]
    public void Change_that_is_older_than_the_history_does_not_return()
    {
        var step = new MembershipChangeEvent("a", "node-7", MembershipChangeKind.Leave, MembershipChangeStage.Completed, Start)
        {
            At = Start,
        };

        Assert.Empty(EventSelection.Of(ResponseOf(step), Start.AddDays(1), startingUntil: null));
    }

    private static TelemetryResponse ResponseOf(params TelemetryEvent[] events) =>
        new() { NodeId = "node-1", Session = "1", Next = events.Length, Dropped = 0, SampledOut = 0, Events = events };
}
