using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Components.Pages.Events;
using DaprDynamo.Portal.Components.Pages.Metrics;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using Xunit;
using static DaprDynamo.Contracts.Telemetry.MembershipChangeKind;
using static DaprDynamo.Contracts.Telemetry.MembershipChangeStage;

namespace DaprDynamo.Portal.Tests.Components.Pages.Events;

public sealed class EventTimelineTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private readonly List<ClusterEvent> _events = [];
    private readonly List<Incident> _incidents = [];

    private IReadOnlyList<TimelineEvent> Timeline => EventTimeline.Of(_events, _incidents);

    [Fact]
    public void Node_join_is_shown_as_one_event_with_its_steps()
    {
        AddEvent("node-1", Step("node-6", Join, Waiting, 0));
        AddEvent("node-1", Step("node-6", Join, Copying, 1));
        AddEvent("node-2", new TransferEvent("node-6", 49, 126, 1000) { At = Start.AddSeconds(2) });
        var joining = Assert.Single(Timeline);
        Assert.Equal((Tone.Busy, "node-6 is joining and copying its partitions: 49 of 126."), (joining.Tone, joining.Message));

        AddEvent("node-1", Step("node-6", Join, Completed, 12));
        var joined = Assert.Single(Timeline);
        Assert.Equal((Tone.Good, "node-6 joined in 12 s.", 3, joining.Id), (joined.Tone, joined.Message, joined.Steps.Count, joined.Id));
    }

    [Fact]
    public void Recorded_outcome_outranks_late_steps_and_a_missing_outcome()
    {
        AddEvent("node-1", Step("node-6", Leave, Cancelled, 3));
        AddEvent("node-2", Step("node-6", Leave, Copying, 0));
        AddEvent("node-3", Step("node-6", Leave, Unrecorded, 4));

        var leave = Assert.Single(Timeline);
        Assert.Equal(("The leave of node-6 was cancelled after 3 s.", 2), (leave.Message, leave.Steps.Count));
    }

    [Fact]
    public void Change_whose_outcome_was_lost_ends_with_the_next_change_of_its_member()
    {
        AddEvent("node-6", Step("node-6", Leave, Copying, 0));
        AddEvent("node-1", Step("node-6", Removal, Copying, 60) with { StartedAt = Start.AddSeconds(60) });

        Assert.Equal([IncidentState.Ended, IncidentState.Ongoing], Timeline.OrderBy(entry => entry.StartedAt).Select(entry => entry.State));
    }

    [Fact]
    public void States_from_an_earlier_release_are_listed_without_a_kind_or_an_outcome()
    {
        AddEvent("node-1", Member("node-6", MemberState.Leaving, ChangePhase.Copying, 0));
        AddEvent("node-1", Member("node-6", MemberState.Ready, ChangePhase.None, 1));
        AddEvent("node-2", Member("node-6", MemberState.Ready, ChangePhase.None, 600));

        var states = Assert.Single(Timeline);
        Assert.Equal(["node-6 is leaving.", "node-6 is ready."], states.Steps.Select(step => step.Sentence));
        Assert.Equal(Start.AddSeconds(1), states.UpdatedAt);
    }

    [Fact]
    public void Timeline_shows_an_outage_as_one_event_that_ends_when_all_nodes_see_the_recovery()
    {
        AddEvent("node-1", new HealthEvent("node-3", true) { At = Start });
        AddEvent("node-2", new HealthEvent("node-3", true) { At = Start.AddSeconds(1) });
        AddEvent("node-1", new HealthEvent("node-3", false) { At = Start.AddSeconds(9) });
        Assert.Equal(
            (Tone.Bad, "node-3 is not responding to node-2."),
            Timeline.Select(entry => (entry.Tone, entry.Message)).Single());

        AddEvent("node-2", new HealthEvent("node-3", false) { At = Start.AddSeconds(14) });
        Assert.Equal(
            (Tone.Bad, "node-3 did not respond for 14 s."),
            Timeline.Select(entry => (entry.Tone, entry.Message)).Single());
    }

    [Fact]
    public void Hints_are_grouped_into_one_event_per_absent_node()
    {
        foreach (var (holder, pending) in new[] { ("node-1", 3), ("node-1", 34), ("node-2", 1), ("node-1", 0) })
        {
            AddEvent(holder, new HintsEvent("node-3", pending) { At = Start.AddSeconds(_events.Count) });
        }

        Assert.Equal("1 hint pending for node-3.", Assert.Single(Timeline).Message);
    }

    [Fact]
    public void Outage_that_one_reporter_never_ends_does_not_absorb_the_next_one()
    {
        AddEvent("node-1", new HealthEvent("node-3", true) { At = Start });
        AddEvent("node-2", new HealthEvent("node-3", true) { At = Start });
        AddEvent("node-1", new HealthEvent("node-3", false) { At = Start.AddSeconds(9) });
        AddEvent("node-1", new HealthEvent("node-3", true) { At = Start.AddHours(5) });
        Assert.Equal(
            ["node-3 is not responding to node-1.", "node-3 did not respond for 9 s."],
            Timeline.Select(entry => entry.Message));
    }

    [Fact]
    public void Outage_ends_although_a_reporter_has_restarted_and_forgotten_it()
    {
        AddEvent("node-1", new HealthEvent("node-3", true) { At = Start });
        AddEvent("node-2", new HealthEvent("node-3", true) { At = Start });
        AddEvent("node-1", new HealthEvent("node-2", true) { At = Start.AddSeconds(10) });
        AddEvent("node-1", new HealthEvent("node-3", false) { At = Start.AddSeconds(20) });
        AddEvent("node-1", new HealthEvent("node-2", false) { At = Start.AddSeconds(25) });
        Assert.Equal(
            ["node-2 did not respond for 15 s.", "node-3 did not respond for 20 s."],
            Timeline.Select(entry => entry.Message));
    }

    [Fact]
    public void Dead_node_that_is_removed_is_not_shown_as_reachable_again()
    {
        AddEvent("node-1", new HealthEvent("node-3", true) { At = Start });
        AddEvent("node-1", Step("node-3", Removal, Completed, 30) with { StartedAt = Start.AddSeconds(30) });
        AddEvent("node-1", new HealthEvent("node-3", false) { At = Start.AddSeconds(30) });

        Assert.Equal(
            ["node-3 did not respond for 30 s, and is no longer a member.", "node-3 was removed."],
            Timeline.Select(entry => entry.Message));
        Assert.Equal([Tone.Bad, Tone.Good, Tone.Good], MetricsAnnotations.Of(Timeline, [], Start).Markers.Select(marker => marker.Tone));
    }

    [Fact]
    public void Hint_backlogs_that_are_hours_apart_are_separate_events()
    {
        foreach (var (minute, pending) in new[] { (0, 30), (1, 0), (300, 2), (301, 0) })
        {
            AddEvent("node-1", new HintsEvent("node-3", pending) { At = Start.AddMinutes(minute) });
        }

        Assert.Equal(
            ["All hints for node-3 were delivered (peak backlog: 2).", "All hints for node-3 were delivered (peak backlog: 30)."],
            Timeline.Select(entry => entry.Message));
    }

    [Fact]
    public void Incident_replaces_the_reports_of_its_nodes_but_not_those_of_others()
    {
        _incidents.Add(new(IncidentKind.Outage, Start)
        {
            End = Start.AddSeconds(45),
            State = IncidentState.Ended,
            NodeIds = ["node-3"],
            Phases = [new(Start, HealthLevel.Degraded, "node-3 is frozen or cut off.", "")],
        });
        AddEvent("node-1", new HealthEvent("node-3", true) { At = Start.AddSeconds(-2) });
        AddEvent("node-1", new HintsEvent("node-3", 7) { At = Start.AddSeconds(5) });
        AddEvent("node-4", new HealthEvent("node-5", true) { At = Start.AddSeconds(10) });
        AddEvent("node-3", new HealthEvent("node-1", true) { At = Start.AddSeconds(45) });
        AddEvent("node-1", new HealthEvent("node-3", false) { At = Start.AddSeconds(46) });
        AddEvent("node-1", new HintsEvent("node-3", 0) { At = Start.AddSeconds(90) });

        Assert.Equal(["node-3", "node-5"], Timeline.Select(entry => Assert.Single(entry.NodeIds)));
        Assert.Equal((Start, Start.AddSeconds(45)), (Timeline[0].StartedAt, Timeline[0].UpdatedAt));
        Assert.True(EventFilter.Of("problem", "node-3", kind: null).Accepts(Timeline[0]));
    }

    [Fact]
    public void Filter_survives_a_round_trip_through_the_URL()
    {
        AddEvent("node-2", new HintsEvent("node-3", 1) { At = Start });
        var hints = Timeline[0];
        var filter = new EventFilter(Tone.Warn, "node-3", EventKind.Hints);
        var query = filter.ToQuery();
        Assert.Equal(filter, EventFilter.Of(query["severity"] as string, query["node"] as string, query["kind"] as string));
        Assert.True(filter.Accepts(hints));
        Assert.False((filter with { NodeId = "node-1" }).Accepts(hints));
        Assert.False((filter with { Kind = EventKind.Change }).Accepts(hints));
        Assert.False((filter with { Tone = Tone.Bad }).Accepts(hints));
        Assert.True(EventFilter.Of("nonsense", " ", "7").IsEmpty);
    }

    private static MembershipChangeEvent Step(string nodeId, MembershipChangeKind kind, MembershipChangeStage stage, int second) =>
        new($"{nodeId}/{kind}", nodeId, kind, stage, Start) { At = Start.AddSeconds(second) };

    private static MemberEvent Member(string nodeId, MemberState state, ChangePhase phase, int second) =>
        new(nodeId, state, phase, false) { At = Start.AddSeconds(second) };

    private void AddEvent(string nodeId, TelemetryEvent entry) => _events.Add(new ClusterEvent(_events.Count + 1, nodeId, entry));
}
