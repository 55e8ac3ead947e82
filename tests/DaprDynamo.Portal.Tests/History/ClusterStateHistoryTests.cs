using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.History;

/// <summary>Tests the history of activity, events and snapshots.</summary>
public sealed class ClusterStateHistoryTests : IDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(2);

    private readonly HistoryRig _rig = new();

    public void Dispose() => _rig.Dispose();

    [Theory]
    [InlineData(15, 5)]
    [InlineData(30, 5)]
    [InlineData(60, 30)]
    [InlineData(6 * 60, 120)]
    [InlineData(1000 * 60, 300)]
    public async Task Counts_are_exact_at_every_resolution_before_and_after_a_restart(int rangeMinutes, int stepSeconds)
    {
        await RunAsync(ticks: 50);
        await AssertWindowAsync();
        await _rig.RestartAsync();
        await AssertWindowAsync();

        async Task AssertWindowAsync()
        {
            var window = await _rig.ReadActivityAsync(TimeSpan.FromMinutes(rangeMinutes));
            Assert.Equal(50, FailuresIn(window));
            Assert.Equal(TimeSpan.FromSeconds(stepSeconds), window.Steps[1].At - window.Steps[0].At);
            Assert.InRange(window.Steps.Count, 100, ActivityArchive.MaxSteps);
        }
    }

    [Fact]
    public async Task Short_range_long_ago_uses_the_finest_steps_that_remain()
    {
        await RunAsync(ticks: 50);
        await _rig.RestartAsync(() => _rig.Clock.Advance(TimeSpan.FromHours(5)));

        var window = await _rig.History.ReadActivityAsync(
            "node-1", HistoryRig.Start, HistoryRig.Start.AddMinutes(2), CancellationToken.None);

        Assert.Equal([14, 15, 15, 6], window.Steps.Select(step => step.Sum(counters => counters.Failures) ?? 0));
    }

    [Fact]
    public async Task Machine_sleep_leaves_a_gap_and_loses_no_counts()
    {
        await RunAsync(ticks: 10);
        _rig.Clock.Now += TimeSpan.FromHours(8);
        await _rig.SaveAfterAsync(Tick);

        Assert.Equal(10, FailuresIn(await _rig.ReadActivityAsync(TimeSpan.FromHours(9))));
        Assert.Null(await ReadSnapshotAsync(HistoryRig.Start.AddHours(4)));
        Assert.NotNull(await ReadSnapshotAsync(HistoryRig.Start.AddSeconds(10)));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(24 * 365)]
    public async Task History_moves_with_a_clock_that_is_corrected(int jumpHours)
    {
        var traceId = _rig.AddRequest(503);
        await RunAsync(ticks: 20);
        _rig.Clock.Now += TimeSpan.FromHours(jumpHours);
        await RunAsync(ticks: 20);
        await _rig.RestartAsync();

        Assert.Equal(40, FailuresIn(await _rig.ReadActivityAsync(TimeSpan.FromMinutes(5))));
        Assert.Equal(HistoryRig.Start.AddHours(jumpHours) + Tick, _rig.History.Oldest);
        Assert.Single(await _rig.FindAsync(traceId));
    }

    [Fact]
    public async Task Snapshot_shows_the_cluster_its_activity_and_its_events_as_they_were()
    {
        var healthy = _rig.Snapshot;
        await RunAsync(ticks: 5);
        _rig.Stores.Events.Add("node-1", new HealthEvent("node-2", IsSuspect: true) { At = _rig.Clock.Now.AddSeconds(1) });
        _rig.Snapshot = healthy with
        {
            Cluster = healthy.Cluster.With("node-2", node => node with { Feed = FeedState.Lost }),
            Hot = new HotItems([new HotItem("cart/7", 5, 0, 1)], [], []),
        };
        await RunAsync(ticks: 1);
        _rig.Snapshot = HistoryRig.SnapshotOfCluster("first", nodes: 4);
        await RunAsync(ticks: 1);
        await _rig.RestartAsync();

        var before = (await ReadSnapshotAsync(HistoryRig.Start.AddSeconds(9)))!;
        var during = (await ReadSnapshotAsync(HistoryRig.Start.AddSeconds(13)))!;
        var after = (await ReadSnapshotAsync(HistoryRig.Start.AddSeconds(14)))!;

        Assert.Equal((FeedState.Live, 0, 4), (before.Cluster.Nodes["node-2"].Feed, before.Events.Count, FailuresIn(before.Activity)));
        Assert.Equal((FeedState.Lost, 1, "cart/7"), (during.Cluster.Nodes["node-2"].Feed, during.Events.Count, during.Hot.Keys[0].Name));
        Assert.Equal((3, 4), (during.Cluster.Ring!.Members.Count, after.Cluster.Ring!.Members.Count));
        Assert.Null(await ReadSnapshotAsync(HistoryRig.Start));
    }

    [Fact]
    public async Task Events_that_are_read_again_after_a_restart_appear_once()
    {
        var joined = new MembershipChangeEvent("a", "node-4", MembershipChangeKind.Join, MembershipChangeStage.Completed, HistoryRig.Start)
        {
            At = HistoryRig.Start,
        };
        var suspected = new HealthEvent("node-2", IsSuspect: true) { At = HistoryRig.Start, Sequence = 2 };
        _rig.Stores.Events.Add("node-1", joined);
        _rig.Stores.Events.Add("node-1", suspected);
        await _rig.RestartAsync();

        // This time, another node's report of the join arrives first.
        _rig.Stores.Events.Add("node-2", joined with { Sequence = 9 });
        _rig.Stores.Events.Add("node-1", suspected);
        await _rig.SaveAfterAsync(Tick);

        Assert.Equal(2, (await _rig.ReadAllEventsAsync()).Count);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Incidents_survive_a_restart_and_an_ongoing_one_becomes_interrupted()
    {
        IncidentPhase[] phases = [new(HistoryRig.Start, HealthLevel.Degraded, "node-2 is not responding.", "")];
        var outage = new Incident(IncidentKind.Outage, HistoryRig.Start) { Phases = phases };
        var rejections = outage with { Kind = IncidentKind.Rejections };
        _rig.Snapshot = _rig.Snapshot with { Incidents = [outage, rejections] };
        await RunAsync(ticks: 5);
        _rig.Snapshot = _rig.Snapshot with { Incidents = [outage with { End = _rig.Clock.Now, State = IncidentState.Ended }, rejections] };
        await _rig.RestartAsync();

        var incidents = await _rig.History.ReadIncidentsAsync(recent: [], CancellationToken.None);
        var during = (await ReadSnapshotAsync(HistoryRig.Start.AddSeconds(5)))!.Incidents.Single(it => it.Kind == IncidentKind.Outage);

        Assert.Equal([IncidentState.Ended, IncidentState.Interrupted], incidents.OrderBy(it => it.Kind).Select(it => it.State));
        Assert.Equal((IncidentState.Ongoing, HistoryRig.Start.AddSeconds(5)), (during.State, during.End));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Time_between_two_runs_has_no_snapshot(bool isKilled)
    {
        await _rig.SaveAfterAsync(Tick);
        _rig.Clock.Advance(Tick);
        var lastSavedAt = isKilled ? _rig.Clock.Now - Tick : _rig.Clock.Now;
        if (!isKilled)
        {
            await _rig.History.SaveAsync(_rig.Snapshot, isFinal: true);
        }

        _rig.History.Dispose();
        _rig.Clock.Advance(TimeSpan.FromSeconds(30));
        using var next = _rig.Open(_rig.Options);
        await next.SaveAsync(_rig.Snapshot);

        Assert.NotNull(await next.ReadSnapshotAsync(lastSavedAt, CancellationToken.None));
        Assert.Null(await next.ReadSnapshotAsync(lastSavedAt.AddSeconds(1), CancellationToken.None));
        Assert.NotNull(await next.ReadSnapshotAsync(_rig.Clock.Now, CancellationToken.None));
    }

    [Fact]
    public async Task Summary_includes_the_operations_and_callers_of_an_earlier_run()
    {
        _rig.Stores.Traces.Add("node-1", [_rig.NewRequest(503) with { Operation = "list", Caller = "night-job" }]);
        await _rig.RestartAsync();
        _rig.Stores.Traces.Add("node-1", [_rig.NewRequest() with { Operation = "put", Caller = "shop" }]);

        await _rig.History.SummarizeStoredTracesAsync();

        var summary = _rig.Stores.Traces.Summary;
        Assert.Equal(["list", "put", "night-job", "shop"], summary.Operations.Concat(summary.Callers));
    }

    [Fact]
    public async Task Another_cluster_at_the_same_address_has_its_own_history()
    {
        var first = _rig.Snapshot;
        var traceId = _rig.AddRequest(503);
        await RunAsync(ticks: 5);
        await _rig.RestartAsync();

        _rig.Snapshot = HistoryRig.SnapshotOfCluster("second");
        await _rig.SaveAfterAsync(Tick);
        Assert.Empty(await _rig.ReadAllTracesAsync());
        Assert.Equal(0, FailuresIn(await _rig.ReadActivityAsync(TimeSpan.FromMinutes(5))));
        Assert.Single(await _rig.FindAsync(traceId));

        _rig.Snapshot = first;
        await _rig.SaveAfterAsync(Tick);
        Assert.Single(await _rig.ReadAllTracesAsync());
    }

    private static long FailuresIn(ActivityWindow window) => window.Steps.Sum(step => step.Sum(counters => counters.Failures) ?? 0);

    private Task<PortalSnapshot?> ReadSnapshotAsync(DateTimeOffset at) => _rig.History.ReadSnapshotAsync(at, CancellationToken.None);

    /// <summary>Every two seconds, reports ten requests with one failure, and saves the history.</summary>
    private async Task RunAsync(int ticks)
    {
        for (var tick = 0; tick < ticks; tick++)
        {
            _rig.Clock.Advance(Tick);
            _rig.AddStatistics(requests: 10, failures: 1);
            await _rig.SaveAfterAsync(TimeSpan.Zero);
        }
    }
}
