using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class ActivityLogTests
{
    // The tests' start time, aligned to the start of a time bucket of the activity log.
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 0, 0, TimeSpan.Zero);

    private readonly ActivityLog _log = new();

    [Fact]
    public void Rate_is_the_counter_difference_divided_by_elapsed_time()
    {
        _log.Add("node-1", TestStats.Of(100, 0, (1, 50)), Start);
        _log.Add("node-1", TestStats.Of(102, 0, (1, 60)), Start.AddSeconds(2));
        _log.Add("node-1", TestStats.Of(104, 1, (1, 60), (8, 10)), Start.AddSeconds(4));
        var step = _log.Read(null, Start.AddSeconds(4)).Steps[^1];
        Assert.Equal(Start, step.At);
        Assert.Equal(5, step.PerSecond(counters => counters.Requests));
        Assert.Equal(1, step.Sum(counters => counters.Failures));
        Assert.Equal(8, step.Latencies.PercentileMs(0.99));
        Assert.Equal(6, step.SumGauge(gauges => gauges.HintsPending));
    }

    [Fact]
    public void No_request_rate_is_computed_from_the_first_sample_of_a_node()
    {
        _log.Add("node-1", TestStats.Of(3600, 0, (1, 50)), Start);
        var window = _log.Read(null, Start);
        Assert.All(window.Steps, step => Assert.Null(step.PerSecond(counters => counters.Requests)));
        Assert.Equal(50, window.CountersSinceNodeStart.Requests);
        Assert.Equal(ActivityLog.MaxRetainedTimeSteps, window.Steps.Count);
    }

    [Fact]
    public void Counters_of_a_restarted_node_are_measured_from_zero()
    {
        _log.Add("node-1", TestStats.Of(3600, 0, (1, 5000)), Start);
        _log.Add("node-1", TestStats.Of(2, 0, (1, 6)), Start.AddSeconds(4));
        var window = _log.Read(null, Start.AddSeconds(4));
        Assert.Equal(3, window.Steps[^1].PerSecond(counters => counters.Requests));
        Assert.Equal(6, window.CountersSinceNodeStart.Requests);
    }

    [Fact]
    public void Requests_during_a_gap_between_samples_count_once_at_their_average_rate()
    {
        _log.Add("node-1", TestStats.Of(100, 0, (1, 50)), Start);
        _log.Add("node-1", TestStats.Of(160, 0, (1, 9050)), Start.AddSeconds(60));
        _log.Add("node-1", TestStats.Of(162, 0, (1, 9060)), Start.AddSeconds(62));
        var window = _log.Read(null, Start.AddSeconds(62));
        Assert.Equal([9010 / 62.0], window.Steps.Select(step => step.PerSecond(counters => counters.Requests)).OfType<double>());
        Assert.Equal(9010, window.Steps.Sum(step => step.Sum(counters => counters.Requests)));
        Assert.Equal(9060, window.CountersSinceNodeStart.Requests);
    }

    [Fact]
    public void Node_without_recent_samples_has_no_gauges()
    {
        _log.Add("node-1", TestStats.Of(100), Start);
        _log.Add("node-2", TestStats.Of(100), Start.AddSeconds(30));
        var window = _log.Read(null, Start.AddSeconds(31));
        Assert.Equal([true, false], window.LatestNodeSamples.Select(node => node.IsUnresponsive));
        Assert.Equal(10, window.Gauges?.LiveKeys);
        Assert.Null(_log.Read("node-1", Start.AddSeconds(31)).Gauges);
    }

    [Fact]
    public void Cluster_totals_are_the_sum_of_its_nodes()
    {
        foreach (var (nodeId, ms) in new[] { ("node-1", 1.0), ("node-2", 64.0) })
        {
            _log.Add(nodeId, TestStats.Of(100), Start);
            _log.Add(nodeId, TestStats.Of(102, 0, (ms, 20)), Start.AddSeconds(2));
        }

        var all = _log.Read(null, Start.AddSeconds(2));
        Assert.Equal(20, all.Steps[^1].PerSecond(counters => counters.Requests));
        Assert.Equal(
            (1, 64), (all.CountersSinceNodeStart.Latencies.PercentileMs(0.5), all.CountersSinceNodeStart.Latencies.PercentileMs(0.95)));
        Assert.Equal(20, all.Gauges?.LiveKeys);
        Assert.Equal(6, all.CountersSinceNodeStart.Repairs["read"]);

        var one = _log.Read("node-1", Start.AddSeconds(2));
        Assert.Equal(10, one.Steps[^1].PerSecond(counters => counters.Requests));
        Assert.Equal("node-1", Assert.Single(one.LatestNodeSamples).NodeId);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Detailed_activity_history_retains_only_the_last_15_minutes()
    {
        _log.Add("node-gone", TestStats.Of(100), Start);
        _log.RecordStop("node-gone", Start);
        for (var second = 0; second <= 3600; second += 2)
        {
            _log.Add("node-1", TestStats.Of(1000 + second, 0, (1, second)), Start.AddSeconds(second));
        }

        var now = Start.AddSeconds(3600);
        var window = _log.Read(null, now);
        Assert.Equal(ActivityLog.MaxRetainedTimeSteps, window.Steps.Count(step => step.Nodes.Count > 0));
        Assert.Equal("node-1", Assert.Single(window.LatestNodeSamples).NodeId);
        Assert.All(window.Steps, step => Assert.Equal(1, step.PerSecond(counters => counters.Requests)));

        // An hour later, all samples are outside the 15-minute window.
        Assert.All(_log.Read(null, now.AddHours(1)).Steps, step => Assert.Empty(step.Nodes));
    }

    [Fact]
    public void Last_minute_is_merged_once_for_all_readers()
    {
        _log.Add("node-1", TestStats.Of(1, 0, (1, 1)), Start);
        Assert.Same(_log.Current.LastMinute, _log.Current.LastMinute);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Activity_log_loses_no_sample_under_concurrent_adds_and_reads()
    {
        Parallel.For(0, 8, node =>
        {
            for (var second = 0; second < 200; second++)
            {
                _log.Add($"node-{node}", TestStats.Of(100 + second, 0, (1, second)), Start.AddSeconds(second));
                Assert.Equal(ActivityLog.MaxRetainedTimeSteps, _log.Read(null, Start.AddSeconds(second)).Steps.Count);
            }
        });
        Assert.Equal(8 * 199, _log.Read(null, Start.AddSeconds(200)).CountersSinceNodeStart.Requests);
    }
}
