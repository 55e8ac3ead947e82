using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Snapshots;
using DaprDynamo.TestKit.Traces;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class SnapshotPublisherTests : IDisposable
{
    private static readonly TimeSpan PublishInterval = TimeSpan.FromMilliseconds(250);

    private readonly FakeTimeProvider _time = new(TestRequests.Start);
    private readonly LiveStores _stores = new(new LiveCluster(), new TraceLog(), new EventLog(), new ActivityLog());
    private readonly SnapshotPublisher _publisher;

    public SnapshotPublisherTests()
    {
        _stores.Cluster.Update(_ => TestSnapshots.Of(3).With("node-1", node => node with { Stats = TestStats.Of(1) }));
        _publisher = new SnapshotPublisher(_stores, _time, NullLogger<SnapshotPublisher>.Instance);
    }

    public void Dispose() => _publisher.Dispose();

    [Fact]
    public void Traces_follow_the_scope_and_keep_their_instances_while_it_is_unchanged()
    {
        _stores.Traces.Add("node-1", [TestRequests.Put(1) with { Key = "a/1" }]);
        Assert.Equal(["a/1"], KeysIn(KeyScope.All));
        var hidden = TracesIn(KeyScope.None);
        Assert.Same(hidden, TracesIn(KeyScope.None));

        _stores.Traces.Add("node-1", [TestRequests.Put(1) with { Key = "b/1" }]);

        Assert.Same(hidden[0], TracesIn(KeyScope.None)[0]);
        Assert.Equal([KeyHiding.HiddenKey, KeyHiding.HiddenKey], KeysIn(KeyScope.None));
        Assert.Equal([KeyHiding.HiddenKey, "b/1"], KeysIn(KeyScope.Of(["b/"])));
        Assert.Equal(["a/1", "b/1"], KeysIn(KeyScope.All));

        IEnumerable<string> KeysIn(KeyScope scope) => TracesIn(scope).Select(static trace => trace.Request.Key);

        IReadOnlyList<RequestTrace> TracesIn(KeyScope scope)
        {
            _stores.Cluster.Update(cluster => cluster with { Scope = scope });
            _publisher.Publish();
            return _publisher.Current.Traces;
        }
    }

    [Fact]
    public async Task Statistics_wait_for_their_interval_and_the_last_change_is_published()
    {
        await StartAsync();
        var first = _publisher.Current;
        _stores.Cluster.Update(cluster => cluster.With("node-1", node => node with { Stats = TestStats.Of(2) }));
        _stores.Events.Add("node-1", new HealthEvent("node-2", IsSuspect: true) { At = TestRequests.Start });

        _time.Advance(PublishInterval);
        await Poll.UntilAsync(
            () => _publisher.Current.Events.Count == 1, () => $"The event was not published. Events: {_publisher.Current.Events.Count}");
        Assert.Same(first.Cluster, _publisher.Current.Cluster);

        _time.Advance(TimeSpan.FromSeconds(2));
        await Poll.UntilAsync(
            () => _publisher.Current.Cluster.Nodes["node-1"].Stats!.UptimeSeconds == 2,
            () => $"No statistics. {_publisher.Current.Cluster.Nodes["node-1"]}");
    }

    [Fact]
    public async Task Lost_node_is_published_without_waiting_for_the_statistics()
    {
        await StartAsync();
        _stores.Cluster.Update(cluster => cluster.With("node-2", node => node with { Feed = FeedState.Lost }));

        _time.Advance(PublishInterval);

        await Poll.UntilAsync(
            () => _publisher.Current.Cluster.Nodes["node-2"].Feed == FeedState.Lost,
            () => $"The loss was not published. {_publisher.Current.Cluster.Nodes["node-2"]}");
    }

    [Fact]
    public void Unchanged_parts_keep_their_instances()
    {
        _publisher.Publish();
        var first = _publisher.Current;
        _publisher.Publish();
        Assert.Same(first, _publisher.Current);

        _stores.Cluster.Update(cluster => cluster.With("node-1", node => node with { Stats = TestStats.Of(2) }));
        _publisher.Publish();

        Assert.NotSame(first.Cluster, _publisher.Current.Cluster);
        Assert.Same(first.Metrics, _publisher.Current.Metrics);
        Assert.Same(first.Traces, _publisher.Current.Traces);
    }

    [Fact]
    public void New_trace_notifies_only_the_subscribers_that_follow_traces()
    {
        _stores.Traces.Add("node-1", [TestRequests.Put(1)]);
        _publisher.Publish();
        var all = 0;
        var exceptTraces = 0;
        using var toAll = _publisher.Subscribe(() => all++);
        using var toOthers = _publisher.ChangesExceptTraces.Subscribe(() => exceptTraces++);

        _stores.Traces.Add("node-1", [TestRequests.Put(2)]);
        _publisher.Publish();
        Assert.Equal((1, 0), (all, exceptTraces));

        _stores.Traces.Add("node-1", [TestRequests.Put(3)]);
        _stores.Cluster.Update(cluster => cluster with { Error = "No node responds." });
        _publisher.Publish();
        Assert.Equal((2, 1), (all, exceptTraces));
    }

    [Fact]
    public void Failure_leaves_the_recent_errors_after_a_minute_without_requests()
    {
        for (var second = 2; second <= 80; second += 2)
        {
            _stores.Activity.Add("node-1", TestStats.Of(second, failures: 1, (1, 10)), TestRequests.Start.AddSeconds(second));
            _publisher.Publish();
            if (second is 2 or 80)
            {
                Assert.Equal(second == 2 ? 1 : 0, RecentErrors.Of(_publisher.Current.Activity.LastMinute, traces: []).Failures);
            }
        }
    }

    [Fact]
    public async Task Failure_to_derive_the_health_is_published_until_its_cause_has_gone()
    {
        await StartAsync();
        var valid = _stores.Cluster.Current;
        var validLevel = _publisher.Current.Health!.Level;

        _stores.Cluster.Update(cluster => cluster with { Ring = cluster.Ring! with { PreferenceLists = null! } });
        await AdvanceUntilAsync(snapshot => snapshot.Cluster.ErrorSince is not null);
        Assert.Same(valid.Ring, _publisher.Current.Cluster.Ring);
        Assert.Equal(SafetyLevel.Unknown, _publisher.Current.Health!.Safety.Level);
        Assert.Contains("failed to evaluate", _publisher.Current.Health.Safety.Detail, StringComparison.Ordinal);

        _stores.Traces.Add("node-1", [TestRequests.Put(1)]);
        await AdvanceUntilAsync(snapshot => snapshot.Traces.Count == 1);
        Assert.NotNull(_publisher.Current.Cluster.Error);

        _stores.Cluster.Update(_ => valid);
        await AdvanceUntilAsync(snapshot => snapshot.Cluster.Error is null && snapshot.Health!.Level == validLevel);
    }

    [Fact]
    public void Nodes_that_start_with_the_portal_are_an_incident_only_if_they_take_long()
    {
        _stores.Cluster.Update(_ => ClusterSnapshot.Empty with { Error = "Connection refused." });
        _publisher.Publish();
        Assert.Empty(_publisher.Current.Incidents);

        _time.Advance(TimeSpan.FromSeconds(30));
        _stores.Activity.Advance(_time.GetUtcNow(), _ => true);
        _publisher.Publish();

        Assert.Equal(TestRequests.Start, Assert.Single(_publisher.Current.Incidents).Start);
    }

    [Theory]
    [InlineData("ours", true, IncidentState.Ongoing)]
    [InlineData("ours", false, IncidentState.Interrupted)]
    [InlineData("another", false, null)]
    public void Incident_of_the_previous_run_continues_if_its_fault_does(string clusterId, bool isStillDead, IncidentState? state)
    {
        var start = TestRequests.Start.AddMinutes(-1);
        IncidentPhase[] phases = [new(start, HealthLevel.Degraded, "node-3 is not responding.", "")];
        _publisher.RestoreIncidents(
            "ours", [new(IncidentKind.Outage, start) { State = IncidentState.Interrupted, NodeIds = ["node-3"], Phases = phases }]);
        _stores.Cluster.Update(cluster => cluster with { Members = cluster.Members! with { Formation = clusterId } });
        _stores.Cluster.Update(cluster => isStillDead ? cluster.WithDead("node-3") : cluster);

        _publisher.Publish();

        Assert.Equal(state, _publisher.Current.Incidents.SingleOrDefault()?.State);
    }

    private Task AdvanceUntilAsync(Func<PortalSnapshot, bool> condition) => Poll.UntilAsync(
        () =>
        {
            _time.Advance(PublishInterval);
            return condition(_publisher.Current);
        },
        () => $"Published health: {_publisher.Current.Health}");

    private async Task StartAsync()
    {
        await _publisher.StartAsync(CancellationToken.None);
        await Poll.UntilAsync(() => _publisher.Current.Health is not null, () => "Nothing was published.");
    }
}
