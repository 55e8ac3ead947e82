using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

/// <summary>Tests that the activity log counts each error once, and marks the times for which it has no counts.</summary>
public sealed class ActivityErrorTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 0, 0, TimeSpan.Zero);

    private readonly ActivityLog _log = new();

    public ActivityErrorTests()
    {
        Advance(0);
        Add(0, Stats(100));
    }

    [Fact]
    public void Errors_that_a_node_returned_to_this_portal_count_only_if_relayed()
    {
        _log.PortalErrors.Add("node-1", "put", 503);
        Add(2, Stats(102, Error(503, 40, _log.PortalErrors.PortalId), Error(507, 2, "another"), Error(401, 4)));

        Assert.Equal("401: 4, 503: 1, 507: 2", ErrorsOf("node-1"));
        Assert.Equal("", ErrorsOf(NodeStep.PortalId));
        var totals = _log.Current.CountersSinceNodeStart;
        Assert.Equal((7, 3, 4), (totals.Requests, totals.Failures, totals.Rejected));
    }

    [Fact]
    public void Errors_of_the_portal_are_shown_while_no_node_responds()
    {
        _log.PortalErrors.Add("node-1", "get", 504);
        Advance(14);
        _log.PortalErrors.Add(nodeId: null, "get", 503);
        Advance(15);

        Assert.Equal("503: 1, 504: 1", ErrorsOf(NodeStep.PortalId));
        var step = _log.Current.Steps[^1];
        Assert.Equal(1, step.PerSecond(counters => counters.Failures));
        Assert.Null(step.SumGauge(gauges => gauges.LiveKeys));
        Assert.Equal(1, KeyMetrics.Of(_log.Current, members: 1, copies: 1).ErrorRate[^1]);
    }

    [Fact]
    public void Step_without_a_node_or_an_error_has_no_data()
    {
        Advance(30);
        Assert.Null(_log.Current.Steps[^1].PerSecond(counters => counters.Requests));
    }

    [Fact]
    public void Counts_of_a_frozen_node_are_unknown_until_it_responds_again()
    {
        Advance(20);
        var expected = new UnknownInterval("node-1", Start, Start.AddSeconds(20)) { IsOpen = true };
        Assert.Equal([expected], _log.Current.UnknownIntervals);

        Add(40, Stats(140, Error(504, 9)));

        Assert.Empty(_log.Current.UnknownIntervals);
        Assert.Equal("504: 9", ErrorsOf("node-1"));
    }

    [Fact]
    public void Counts_of_a_node_that_is_cut_off_for_an_hour_are_unknown_for_that_hour()
    {
        Advance(1000);
        Advance(3599);
        Assert.Equal([new UnknownInterval("node-1", Start, Start.AddSeconds(3599)) { IsOpen = true }], _log.Current.UnknownIntervals);

        Add(3600, Stats(3700, Error(504, 9)));

        Assert.Equal([new UnknownInterval("node-1", Start, Start.AddHours(1))], _log.Current.UnknownIntervals);
        Assert.Equal("", ErrorsOf("node-1"));
    }

    [Fact]
    public void Last_seconds_of_a_killed_node_are_unknown()
    {
        _log.RecordStop("node-1", Start.AddSeconds(2));
        _log.RecordStop("node-1", Start.AddSeconds(4));
        Add(60, Restarted(Stats(15, Error(503, 3))));

        Assert.Equal([new UnknownInterval("node-1", Start, Start.AddSeconds(2))], _log.Current.UnknownIntervals);
        Assert.Equal("503: 3", ErrorsOf("node-1"));
    }

    [Fact]
    public void Restart_during_a_gap_is_detected_although_the_uptime_has_grown()
    {
        Add(2, Stats(102, Error(503, 5)));
        Add(302, Restarted(Stats(200, Error(503, 3))));

        Assert.Equal([new UnknownInterval("node-1", Start.AddSeconds(2), Start.AddSeconds(102))], _log.Current.UnknownIntervals);
        Assert.Equal("503: 8", ErrorsOf("node-1"));
    }

    [Fact]
    public void Unknown_interval_of_a_departed_node_ends_when_polling_ends()
    {
        _log.Advance(Start.AddSeconds(3), _ => false);
        Advance(60);
        Assert.Equal([new UnknownInterval("node-1", Start, Start.AddSeconds(3))], _log.Current.UnknownIntervals);
    }

    private static ErrorCountResponse Error(int status, long count, string? portal = null) => new("put", status, count, portal);

    private static StatsResponse Stats(double uptimeSeconds, params ErrorCountResponse[] errors) => TestStats.Of(uptimeSeconds) with
    {
        Requests = new() { Session = "first", Operations = new Dictionary<string, RequestCountsResponse>(), Errors = errors },
    };

    private static StatsResponse Restarted(StatsResponse stats) => stats with { Requests = stats.Requests! with { Session = "second" } };

    private void Add(int second, StatsResponse stats) => _log.Add("node-1", stats, Start.AddSeconds(second));

    private void Advance(int second) => _log.Advance(Start.AddSeconds(second), _ => true);

    private string ErrorsOf(string sourceId)
    {
        var steps = _log.Current.Steps.SelectMany(step => step.Nodes).Where(source => source.NodeId == sourceId);
        var errors = ActivityCounters.Sum([.. steps.Select(source => source.Counters)]).ErrorsByStatus;
        return string.Join(", ", errors.Select(error => $"{error.Key}: {error.Value}"));
    }
}
