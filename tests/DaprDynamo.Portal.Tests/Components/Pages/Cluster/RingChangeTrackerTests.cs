using System.Security.Claims;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Polling;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class RingChangeTrackerTests : IDisposable
{
    private static readonly ClaimsPrincipal Operator = new(new ClaimsIdentity([new Claim(ClaimTypes.Name, "operator")], "test"));

    private readonly TempFolder _folder = new();
    private readonly LiveCluster _cluster = new();
    private readonly FakeNodes _nodes = new();
    private readonly AuditLog _audit;
    private readonly RingChangeTracker _tracker;

    public RingChangeTrackerTests()
    {
        _audit = new AuditLog(
            new PortalOptions { DataDirectory = _folder.Path }, _cluster, TimeProvider.System, NullLogger<AuditLog>.Instance);
        _cluster.Update(_ => TestSnapshots.Of(3));
        _tracker = new RingChangeTracker(
            _audit, _cluster, new DaprDynamoAdminClient(_nodes, timeout: TestTimeout.Max), TimeProvider.System);
    }

    [Fact]
    public async Task Outcome_of_a_ring_change_started_before_a_portal_restart_is_recorded()
    {
        var change = new RingChange(RingChangeKind.Leave, "node-3");
        await _audit.BeginAsync(Operator, change.AuditDescription, change.QueryString);
        await using var polls = await RunningPolls.StartAsync(_tracker);
        await Poll.UntilAsync(
            () => _tracker.Current.Unfinished.Count == 1,
            () => $"The change is not tracked. Unfinished: {string.Join(", ", _tracker.Current.Unfinished)}");
        _cluster.Update(cluster => cluster.With("node-3", member => member with { State = MemberState.Left }));
        await Poll.UntilAsync(
            () => _tracker.Current.Unfinished.Count == 0,
            () => $"The change does not complete. Unfinished: {string.Join(", ", _tracker.Current.Unfinished)}");
        Assert.Equal("done", Assert.Single(await _audit.ReadLatestAsync(10)).Outcome);
    }

    [Fact]
    public async Task Ring_change_that_has_not_started_after_two_hours_is_recorded_as_failed()
    {
        var change = new RingChange(RingChangeKind.Leave, "node-3");
        var options = new PortalOptions { DataDirectory = _folder.Path };
        var twoHoursAgo = new FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(-2));
        var earlier = new AuditLog(options, _cluster, twoHoursAgo, NullLogger<AuditLog>.Instance);
        await earlier.BeginAsync(Operator, change.AuditDescription, change.QueryString);

        await using var polls = await RunningPolls.StartAsync(_tracker);
        var outcome = "";
        await Poll.UntilAsync(
            async () =>
            {
                outcome = Assert.Single(await _audit.ReadLatestAsync(10)).Outcome;
                return outcome == "failed to start";
            },
            () => $"The audited outcome is '{outcome}'.");
    }

    [Fact]
    public async Task Leave_that_the_node_no_longer_intends_is_recorded_as_cancelled()
    {
        var ownView = TestSnapshots.Of(3).With("node-3", member => member with { IsLeaveRequested = false }).Members!;
        _nodes.Respond = _ => Task.FromResult(FakeNodes.Json(ownView));
        var change = new RingChange(RingChangeKind.Leave, "node-3");
        var tracked = new TrackedChange(await _audit.BeginAsync(Operator, change.AuditDescription, change.QueryString), change);
        _tracker.Track(tracked);

        await using var polls = await RunningPolls.StartAsync(_tracker);

        await Poll.UntilAsync(
            () => _tracker.Current.OutcomeOf(tracked) == ChangeOutcome.LeaveCancelled,
            () => $"Outcome: {_tracker.Current.OutcomeOf(tracked)}");
    }

    [Fact]
    public async Task Rebalance_is_not_done_until_no_replicas_are_left_to_move()
    {
        var remainingMoves = 12;
        _nodes.Respond = _ => Task.FromResult(FakeNodes.Json(TestPlans.WithNodes(3, moved: remainingMoves, unavoidable: remainingMoves)));
        await using var polls = await RunningPolls.StartAsync(_tracker);
        var change = new RingChange(RingChangeKind.Rebalance);
        var tracked =
            new TrackedChange(await _audit.BeginAsync(Operator, change.AuditDescription, change.QueryString), change);
        _tracker.Track(tracked);
        await Poll.UntilAsync(
            () => _nodes.Requests.Count >= 2, () => $"The plan is not requested twice. Requests: {string.Join(", ", _nodes.Requests)}");
        Assert.Null(_tracker.Current.OutcomeOf(tracked));
        remainingMoves = 0;
        await Poll.UntilAsync(
            () => _tracker.Current.OutcomeOf(tracked) == ChangeOutcome.Done,
            () => $"The change does not complete. Outcome: {_tracker.Current.OutcomeOf(tracked)}");
    }

    public void Dispose()
    {
        _nodes.Dispose();
        _folder.Dispose();
    }
}
