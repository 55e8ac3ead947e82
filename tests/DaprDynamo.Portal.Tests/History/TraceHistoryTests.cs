using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Live;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.History;

public sealed class TraceHistoryTests : IDisposable
{
    private readonly HistoryRig _rig = new();

    public void Dispose() => _rig.Dispose();

    [Fact]
    public async Task Key_outside_the_scope_is_neither_shown_nor_found_by_a_filter()
    {
        _rig.AddRequest();
        await _rig.RestartAsync();
        var recent = _rig.AddRequest();

        _rig.Stores.Cluster.Update(cluster => cluster with { Scope = KeyScope.None });

        Assert.Equal([KeyHiding.HiddenKey, KeyHiding.HiddenKey], (await _rig.ReadAllTracesAsync()).Select(trace => trace.MainKey));
        Assert.Equal(KeyHiding.HiddenKey, Assert.Single(await _rig.FindAsync(recent)).MainKey);
        Assert.Empty(await _rig.History.ReadTracesAsync(
            DateTimeOffset.MinValue, DateTimeOffset.MaxValue, trace => trace.MainKey != KeyHiding.HiddenKey, 10, CancellationToken.None));
    }

    [Fact]
    public async Task Interval_keeps_its_errors_its_slowest_requests_and_a_sample()
    {
        for (var durationMs = 1; durationMs <= 1000; durationMs++)
        {
            _rig.AddRequest(durationMs % 20 == 1 ? 503 : 204, durationMs);
        }

        await _rig.RestartAsync();

        var traces = await _rig.ReadAllTracesAsync();
        var durationsMs = traces.Where(trace => !trace.IsError).Select(trace => (int)trace.Request.DurationMs).Order().ToList();
        Assert.Equal(50, traces.Count(trace => trace.IsError));
        Assert.Equal(20, durationsMs.Count);
        Assert.Equal(Enumerable.Range(991, 10), durationsMs[10..]);
        Assert.InRange(durationsMs.Count(durationMs => durationMs <= 500), 3, 7);
    }

    [Fact]
    public async Task Traces_that_are_read_again_after_a_restart_appear_once()
    {
        var requests = new[] { _rig.NewRequest(), _rig.NewRequest(503) };
        _rig.Stores.Traces.Add("node-1", requests);
        await _rig.RestartAsync();
        _rig.Stores.Traces.Add("node-1", requests);
        Assert.Equal(2, (await _rig.ReadAllTracesAsync()).Count);

        await _rig.RestartAsync();

        Assert.Equal(2, (await _rig.ReadAllTracesAsync()).Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Second_report_completes_a_stored_trace(int firstReport)
    {
        var reports = TestRequests.Forwarded().NodeReports;
        _rig.Stores.Traces.Add(reports[firstReport].NodeId, [reports[firstReport].Request]);
        await _rig.SaveAfterAsync(HistoryRetention.SamplingInterval);
        _rig.Stores.Traces.Add(reports[1 - firstReport].NodeId, [reports[1 - firstReport].Request]);
        await _rig.RestartAsync();

        // Only one of the two nodes still has its report.
        _rig.Stores.Traces.Add(reports[0].NodeId, [reports[0].Request]);
        Assert.Equal(2, Assert.Single(await _rig.FindAsync(TestRequests.TraceId)).NodeReports.Length);
        await _rig.RestartAsync();
        Assert.Equal(2, Assert.Single(await _rig.FindAsync(TestRequests.TraceId)).NodeReports.Length);
    }

    [Fact]
    public async Task Query_returns_the_newest_matches_from_memory_and_disk()
    {
        // Many traces share a time, so the query must continue within one time when it reads the next page.
        for (var index = 0; index < 600; index++)
        {
            _rig.AddRequest(503);
        }

        _rig.Clock.Advance(TimeSpan.FromSeconds(1));
        var storedId = _rig.AddRequest();
        await _rig.RestartAsync();
        _rig.Clock.Advance(TimeSpan.FromSeconds(1));
        var recentId = _rig.AddRequest(401);

        Assert.Equal([recentId, storedId], (await _rig.ReadAllTracesAsync(limit: 2)).Select(trace => trace.TraceId));
        Assert.Equal(602, (await _rig.ReadAllTracesAsync()).DistinctBy(trace => trace.Id).Count());
        var errors = await _rig.History.ReadErrorTracesAsync(HistoryRig.Start, _rig.Clock.Now, _ => true, 1000, CancellationToken.None);
        Assert.Equal(600, errors.Count);
    }

    [Theory]
    [InlineData(-400)]
    [InlineData(400)]
    public async Task Trace_from_a_node_with_a_wrong_clock_expires_by_the_clock_of_the_portal(int errorDays)
    {
        var request = _rig.NewRequest(503) with { At = HistoryRig.Start.AddDays(errorDays) };
        _rig.Stores.Traces.Add("node-1", [request]);

        await _rig.RestartAsync(() => _rig.Clock.Advance(TimeSpan.FromHours(23)));
        Assert.Single(await _rig.FindAsync(request.TraceId!));
        await _rig.RestartAsync(() => _rig.Clock.Advance(TimeSpan.FromHours(2)));
        Assert.Empty(await _rig.FindAsync(request.TraceId!));
    }

    [Fact]
    public async Task Failure_is_found_even_if_many_later_requests_reuse_its_trace_ID()
    {
        var traceId = _rig.AddRequest(504);
        for (var interval = 0; interval < 51; interval++)
        {
            _rig.Clock.Advance(HistoryRetention.SamplingInterval);
            _rig.Stores.Traces.Add("node-1", Enumerable.Range(0, 20).Select(_ => _rig.NewRequest() with { TraceId = traceId }).ToList());
        }

        await _rig.RestartAsync();

        Assert.Single(await _rig.FindAsync(traceId), trace => trace.IsError);
    }

    [Fact]
    public void Rows_count_towards_the_capacity_of_the_queue()
    {
        var selector = new TraceSelector();
        var rows = Enumerable.Repeat(_rig.NewRequest(504), 99).ToList();
        var batch = TestRequests.Trace(("node-1", WholeRequests.Of("batch") with { Rows = rows }));
        for (var id = 1; id <= (TraceSelector.MaxQueuedWeight / 100) + 5; id++)
        {
            selector.Offer(batch with { Id = id }, _rig.Clock.Now);
        }

        Assert.Equal(5, selector.Take(_rig.Clock.Now, isFinal: false).Dropped);
    }

    [Fact]
    public async Task Failure_at_the_start_of_a_backlog_of_batches_is_stored()
    {
        var failure = _rig.NewRequest(504);
        var batch = WholeRequests.Of("batch") with { Rows = [.. Enumerable.Repeat(_rig.NewRequest(), 25)] };
        _rig.Stores.Traces.Add("node-1", [failure, .. Enumerable.Repeat(batch, 250)]);

        await _rig.RestartAsync();

        Assert.Single(await _rig.FindAsync(failure.TraceId!));
    }

    [Fact]
    public void Full_queue_counts_its_drops_and_still_accepts_a_rare_failure()
    {
        var selector = new TraceSelector();
        for (var id = 1; id <= TraceSelector.MaxQueuedTraces + 6; id++)
        {
            var request = _rig.NewRequest(id <= TraceSelector.MaxQueuedTraces + 5 ? 401 : 500);
            selector.Offer(TestRequests.Trace(("node-1", request)) with { Id = id }, _rig.Clock.Now);
        }

        var (traces, dropped) = selector.Take(_rig.Clock.Now, isFinal: false);

        Assert.Equal(5, dropped);
        Assert.Single(traces, selected => selected.Trace.IsFailure);
    }
}
