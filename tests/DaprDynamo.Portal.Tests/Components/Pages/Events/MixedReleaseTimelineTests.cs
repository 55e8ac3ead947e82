using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Events;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Events;

/// <summary>Tests the timeline of a history in which an earlier release has stored member states.</summary>
public sealed class MixedReleaseTimelineTests
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch;

    [Fact]
    public void Recorded_change_is_shown_once_and_a_later_removal_is_done()
    {
        TelemetryEvent[] reported =
        [
            new MembershipChangeEvent("join", "node-4", MembershipChangeKind.Join, MembershipChangeStage.Completed, Start) { At = Start },
            new MemberEvent("node-4", MemberState.Ready, ChangePhase.None, IsRemoved: false) { At = Start.AddSeconds(2) },
            new MemberEvent("node-4", MemberState.Leaving, ChangePhase.Copying, IsRemoved: true) { At = Start.AddHours(1) },
            new MemberEvent("node-4", MemberState.Left, ChangePhase.None, IsRemoved: true) { At = Start.AddHours(2) },
        ];

        var shown = MembershipTimeline.Of([.. reported.Select((payload, id) => new ClusterEvent(id, "node-1", payload))]);

        Assert.Equal([(Tone.Good, 1), (Tone.Good, 1)], shown.Select(each => (each.Tone, each.Steps.Count)));
    }
}
