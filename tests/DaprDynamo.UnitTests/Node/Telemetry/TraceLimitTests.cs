using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.UnitTests.Cluster;
using Xunit;

namespace DaprDynamo.UnitTests.Node.Telemetry;

/// <summary>Checks the bounds that keep traces small, and that errors survive them.</summary>
public sealed class TraceLimitTests
{
    [Fact]
    public void Flood_of_rejections_is_counted_and_does_not_displace_failures()
    {
        var time = new ManualTime();
        var limit = new ErrorTraceLimit(time);

        var traced = Enumerable.Range(0, ErrorTraceLimit.MaxRejectedPerSecond + 7).Count(_ => limit.TryAcquire(401));

        Assert.Equal((ErrorTraceLimit.MaxRejectedPerSecond, 7), (traced, limit.UntracedCount));
        Assert.True(limit.TryAcquire(503));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(limit.TryAcquire(429));
    }

    [Fact]
    public void Failed_operation_displaces_a_success_from_the_rows()
    {
        var operations = new RequestOperations(isSampled: true);
        for (var i = 0; i < 40; i++)
        {
            operations.Add(new RecordedOperation(Event("get") with { IsFailure = i == 35 }, Calls: null));
        }

        var batch = operations.Complete(Event("batch")).ToEvent();

        Assert.Equal((25, 15, 1), (batch.Rows!.Count, batch.OmittedRows, batch.Rows.Count(row => row.IsFailure)));
    }

    [Theory]
    [InlineData(10, 35)]
    [InlineData(200, 100)]
    public void Batch_gets_extra_rows_within_the_limit_of_the_node(int extraRowsPerSecond, int rows)
    {
        var limit = new PerSecondRateLimiter(new ManualTime(), extraRowsPerSecond);
        var operations = new RequestOperations(isSampled: true);
        for (var i = 0; i < 150; i++)
        {
            operations.Add(new RecordedOperation(Event("get"), Calls: null), limit);
        }

        var batch = operations.Complete(Event("batch")).ToEvent();

        Assert.Equal((rows, 150 - rows), (batch.Rows!.Count, batch.OmittedRows));
    }

    [Fact]
    public void Rows_count_towards_the_capacity_of_the_event_buffer()
    {
        var events = new EventBuffer(capacity: 10);
        for (var i = 0; i < 5; i++)
        {
            events.Add(Event("batch") with { Rows = [.. Enumerable.Repeat(Event("get"), 4)] });
        }

        var (found, _, dropped) = events.Read(0, 100);

        Assert.Equal((2, 3), (found.Count, dropped));
    }

    private static RequestEvent Event(string verb) => new()
    {
        At = DateTimeOffset.UnixEpoch,
        Verb = verb,
        Key = "",
        Status = RequestStatus.Found,
        IsFailure = false,
        DurationMs = 1,
        Coordinator = "node-1",
        IsForwarded = false,
        Needed = 0,
        Replicas = 0,
        Answered = [],
        Siblings = 0,
        Calls = [],
    };
}
