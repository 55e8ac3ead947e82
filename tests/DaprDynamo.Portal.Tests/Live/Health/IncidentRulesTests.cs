using System.Collections.Immutable;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Components.Pages.Events;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live.Health;

public sealed class IncidentRulesTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 0, 0, TimeSpan.Zero);
    private static readonly ClusterSnapshot Healthy = TestSnapshots.Of(3);

    private readonly ActivityLog _activity = new();
    private readonly TraceLog _traces = new();
    private ImmutableList<Incident> _incidents = [];
    private DateTimeOffset _now = Start;

    public IncidentRulesTests() => Run(Healthy, seconds: 10);

    [Fact]
    public void Outage_of_all_nodes_is_one_incident_of_its_true_length_with_its_failures()
    {
        Run(Healthy.WithDead("node-1"), seconds: 1);
        Run(Healthy.WithDead("node-1", "node-2", "node-3"), seconds: 43, errorStatus: 503);
        Assert.Equal(IncidentState.Ongoing, Assert.Single(_incidents).State);
        Run(Healthy.WithDead("node-2"), seconds: 2);
        Run(Healthy, seconds: 120);

        var incident = Assert.Single(_incidents);
        Assert.Equal((IncidentState.Ended, TimeSpan.FromSeconds(45)), (incident.State, incident.End - incident.Start));
        Assert.Equal((HealthLevel.Unreachable, 43), (incident.WorstPhase.Level, incident.ErrorCount));
        Assert.Equal(["node-1", "node-2", "node-3"], incident.NodeIds);
    }

    [Theory]
    [InlineData(10, 1)]
    [InlineData(30, 2)]
    public void Fault_that_returns_soon_belongs_to_the_same_incident(int healthySeconds, int count)
    {
        Run(Healthy.WithDead("node-1"), seconds: 10, errorStatus: 504);
        Run(Healthy, healthySeconds);
        Run(Healthy.WithDead("node-2"), seconds: 10, errorStatus: 504);
        Run(Healthy, seconds: 120);

        Assert.Equal((count, 20), (_incidents.Count, _incidents.Sum(incident => incident.ErrorCount)));
        Assert.All(_incidents, incident => Assert.Equal(IncidentState.Ended, incident.State));
    }

    [Fact]
    public void Rejections_are_an_incident_of_their_own_that_names_the_caller()
    {
        Run(Healthy, seconds: 20, errorStatus: 401);
        Run(Healthy.WithDead("node-1"), seconds: 10, errorStatus: 401);
        Run(Healthy, seconds: 120);

        Assert.Equal([(IncidentKind.Rejections, 30), (IncidentKind.Outage, 0)], _incidents.Select(it => (it.Kind, it.ErrorCount)));
        Assert.Contains("shop", Assert.Single(_incidents[0].Phases).Cause, StringComparison.Ordinal);
        Assert.InRange((_incidents[0].End - _incidents[0].Start).TotalSeconds, 25, 35);
        Assert.All(_incidents, incident => Assert.Equal(IncidentState.Ended, incident.State));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(20, 1)]
    public void Failures_without_a_fault_are_an_incident_only_if_they_repeat(int failures, int count)
    {
        Run(Healthy, failures, errorStatus: 504);
        Run(Healthy, seconds: 120);

        Assert.Equal((count, count * failures), (_incidents.Count, _incidents.Sum(incident => incident.ErrorCount)));
    }

    [Theory]
    [InlineData("shop", 1)]
    [InlineData("checkout", 2)]
    public void Rejections_after_a_pause_continue_only_the_incident_of_the_same_caller(string caller, int count)
    {
        Run(Healthy, seconds: 6, errorStatus: 401);
        Run(Healthy, seconds: 75);
        Run(Healthy, seconds: 25, errorStatus: 401, caller);

        Assert.Equal(count, _incidents.Count);
        Assert.Contains(caller, _incidents[^1].WorstPhase.Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("node-1", EventKind.Change)]
    [InlineData("node-2", EventKind.Outage)]
    public void Only_the_node_whose_turn_it_is_restarts_as_planned(string deadId, EventKind kind)
    {
        Run(Healthy.WithDead(deadId) with { RestartingNodeId = "node-1" }, seconds: 10);
        Run(Healthy, seconds: 5);

        Assert.Equal(kind, TimelineEvent.Of(Assert.Single(_incidents)).Kind);
    }

    [Fact]
    public void Short_loss_of_the_majority_in_a_long_incident_has_its_own_duration()
    {
        Run(Healthy.WithDead("node-1"), seconds: 100);
        Run(Healthy.WithDead("node-1", "node-2"), seconds: 5);
        Run(Healthy.WithDead("node-1"), seconds: 100);

        Assert.Equal(TimeSpan.FromSeconds(5), Assert.Single(_incidents).WorstDuration);
    }

    [Theory]
    [InlineData(20, 90, IncidentState.Ended, "Unreachable for 1 min. Cause.")]
    [InlineData(20, 90, IncidentState.Interrupted, "Unreachable for at least 1 min. Cause.")]
    [InlineData(0, 45, IncidentState.Ongoing, "Unreachable for 45 s so far. Cause.")]
    [InlineData(200, 5, IncidentState.Ended, "Unreachable for 5 s, during an incident of 3 min. Cause.")]
    public void Message_names_the_whole_duration_only_if_it_differs(int mildSeconds, int worstSeconds, IncidentState state, string message)
    {
        var worstAt = Start.AddSeconds(mildSeconds);
        IncidentPhase[] phases = [new(Start, HealthLevel.Degraded, "Before.", ""), new(worstAt, HealthLevel.Unreachable, "Cause.", "")];
        var incident = new Incident(IncidentKind.Outage, Start) { End = worstAt.AddSeconds(worstSeconds), State = state, Phases = phases };

        Assert.Equal(message, TimelineEvent.Of(incident).Message);
    }

    [Fact]
    public void Ring_change_is_no_incident()
    {
        Run(Healthy.With("node-3", member => member with { State = MemberState.Pending, Phase = ChangePhase.Copying }), seconds: 30);

        Assert.Empty(_incidents);
    }

    [Fact]
    public void Flapping_nodes_use_bounded_space_and_keep_the_worst_phase()
    {
        Run(Healthy.WithDead("node-1"), seconds: 1);
        Run(Healthy.WithDead("node-1", "node-2"), seconds: 1);
        for (var flap = 0; flap < 100; flap++)
        {
            Run(Healthy.WithDead($"node-{1 + (flap % 2)}"), seconds: 2);
        }

        var incident = Assert.Single(_incidents);
        Assert.Equal((IncidentRules.MaxPhases, HealthLevel.Unavailable), (incident.Phases.Count, incident.WorstPhase.Level));

        for (var outage = 0; outage < IncidentRules.MaxRecentIncidents; outage++)
        {
            Run(Healthy, seconds: 1);
            _now += TimeSpan.FromMinutes(1);
            Run(Healthy.WithDead("node-1"), seconds: 1);
        }

        Assert.Equal(IncidentRules.MaxRecentIncidents, _incidents.Count);
    }

    /// <summary>Observes a cluster once per second, while the portal returns one error per second if there is a status.</summary>
    private void Run(ClusterSnapshot cluster, int seconds, int? errorStatus = null, string caller = "shop")
    {
        var judged = cluster.WithProblems();
        for (var second = 0; second < seconds; second++)
        {
            _now += TimeSpan.FromSeconds(1);
            if (errorStatus is { } status)
            {
                _activity.PortalErrors.Add(nodeId: null, "get", status);
                _traces.Add(RequestTrace.PortalId, [WholeRequests.Of("get", status) with { Caller = caller }]);
            }

            _activity.Advance(_now, _ => true);
            var errors = RecentErrors.Of(_activity.Current.LastMinute, _traces.Current);
            _incidents = IncidentRules.Advance(_incidents, ClusterHealth.Evaluate(judged, errors)!, errors, _activity.Current.Steps, _now);
        }
    }
}
