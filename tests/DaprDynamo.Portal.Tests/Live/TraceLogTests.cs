using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class TraceLogTests
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch;

    [Fact]
    public void Parts_of_a_forwarded_request_become_one_trace()
    {
        foreach (var isInOrder in new[] { false, true })
        {
            var log = new TraceLog();
            var forwarded = Request("t1", 0) with { Calls = [Call("node-2", RequestCallKind.Coordinate)] };
            var received = Request("t1", 1) with { IsForwarded = true };
            (string NodeId, RequestEvent Request)[] reports = [("node-1", forwarded), ("node-2", received)];
            foreach (var (nodeId, request) in isInOrder ? reports : reports.Reverse())
            {
                log.Add(nodeId, [request]);
            }

            var trace = Assert.Single(log.Read(_ => true));
            Assert.Equal(["node-1", "node-2"], trace.NodeReports.Select(part => part.NodeId));
            Assert.Equal(trace, Assert.Single(log.Find("t1")));
        }
    }

    [Fact]
    public void Requests_that_share_a_trace_id_stay_separate()
    {
        var log = new TraceLog();
        log.Add("node-1", [Request("t1", 0), Request("t1", 5)]);
        log.Add("node-2", [Request("t1", 7)]);
        Assert.Equal(3, log.Find("t1").Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Batch_and_its_coordinator_reports_become_one_trace_in_any_order(int reportsBeforeBatch)
    {
        var log = new TraceLog();
        RequestEvent[] reports = [WholeRequests.Coordination("c"), WholeRequests.Coordination("b")];

        log.Add("node-2", reports[..reportsBeforeBatch]);
        log.Add("node-1", [WholeRequests.Batch()]);
        log.Add("node-2", reports[reportsBeforeBatch..]);

        Assert.Equal(
            ["a", "b b", "c c"],
            Assert.Single(log.Current).SplitByKeyOperation()
                .Select(operation => string.Join(' ', operation.NodeReports.Select(report => report.Request.Key))));
    }

    [Fact]
    public void Traces_that_were_evicted_unread_are_reported_as_missed()
    {
        var log = new TraceLog(capacity: 3);
        log.Add("node-1", Enumerable.Repeat(WholeRequests.Of("list"), 10));

        Assert.Equal([5, 0, 0], new long[] { 2, 7, 10 }.Select(lastId => log.ReadSince(lastId, limit: 100).Missed));
        Assert.Equal(7, log.ReadSince(2, limit: 1).Missed);
    }

    [Fact]
    public void Rows_count_towards_the_capacity()
    {
        var log = new TraceLog(capacity: 8);
        log.Add("node-1", Enumerable.Repeat(WholeRequests.Batch(), 5));

        Assert.Equal(2, log.Current.Count);
    }

    [Fact]
    public void Summary_keeps_only_the_latest_100_callers()
    {
        var log = new TraceLog();
        log.Add("node-1", Enumerable.Range(1, 500).Select(number => WholeRequests.Of("list") with { Caller = $"{number}" }));

        Assert.Equal((100, "500"), (log.Summary.Callers.Length, log.Summary.Callers[^1]));
    }

    [Fact]
    public void Traces_are_sorted_by_start_time()
    {
        var log = new TraceLog();
        log.Add("node-1", [Request("a", 10), Request("b", 30)]);
        log.Add("node-2", [Request("c", 20)]);
        Assert.Equal(["b", "c", "a"], log.Read(_ => true).Select(trace => trace.TraceId));
    }

    [Fact]
    public void Oldest_trace_is_dropped_first()
    {
        var log = new TraceLog(capacity: 2);
        log.Add("node-1", [Request("a", 1), Request("b", 2), Request("c", 3)]);
        Assert.Equal(["c", "b"], log.Read(_ => true).Select(trace => trace.TraceId));
        Assert.Empty(log.Find("a"));
    }

    [Fact]
    public void Traces_with_future_timestamps_are_evicted_in_arrival_order()
    {
        var log = new TraceLog(capacity: 3);
        log.Add("node-1", Enumerable.Range(0, 3).Select(number => Request($"ahead {number}", 86_400_000 + number)));
        log.Add("node-2", [Request("a", 1), Request("b", 2), Request("c", 3)]);
        Assert.Equal(["c", "b", "a"], log.Read(_ => true).Select(trace => trace.TraceId));
    }

    [Fact]
    public void Reading_from_a_cursor_returns_only_the_traces_added_since()
    {
        var log = new TraceLog();
        log.Add("node-1", [Request("a", 1)]);
        var (first, cursor, _) = log.ReadSince(0, 10);
        log.Add("node-1", [Request("b", 2)]);
        var (second, _, _) = log.ReadSince(cursor, 10);
        Assert.Equal("a", Assert.Single(first).TraceId);
        Assert.Equal("b", Assert.Single(second).TraceId);
    }

    private static RequestEvent Request(string traceId, int atMs) => new()
    {
        At = Start.AddMilliseconds(atMs),
        TraceId = traceId,
        Verb = "put",
        Key = "cart",
        Status = RequestStatus.Written,
        IsFailure = false,
        DurationMs = 1,
        Coordinator = "node-1",
        IsForwarded = false,
        Needed = 2,
        Replicas = 3,
        Answered = ["node-1", "node-2"],
        Siblings = 1,
        Calls = [],
    };

    private static RequestCall Call(string nodeId, RequestCallKind kind) =>
        new(nodeId, kind, null, false, 0, 1, RequestCallOutcome.Ok, null);
}
