using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class KeyMetricsTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 0, 0, TimeSpan.Zero);

    private readonly ActivityLog _activity = new();

    [Fact]
    public void Key_count_includes_each_replicated_key_once_even_during_an_outage()
    {
        foreach (var nodeId in new[] { "node-1", "node-2" })
        {
            _activity.Add(nodeId, TestStats.Of(1), Start.AddSeconds(1));
        }

        // All 3 members replicate every key and each reporting node stores 10, so the cluster has 10 keys.
        var metrics = KeyMetrics.Of(_activity.Read(null, Start.AddSeconds(2)), members: 3, copies: 3);
        Assert.Equal(10, metrics.Keys[^1]);
        Assert.Equal(KeyMetrics.TimeStepCount, metrics.Keys.Count);
        Assert.Null(metrics.Keys[0]);
    }

    [Fact]
    public void Time_bucket_is_left_out_until_every_node_has_a_sample_in_it()
    {
        _activity.Add("node-1", TestStats.Of(1, 0, (1, 10)), Start.AddSeconds(1));
        _activity.Add("node-2", TestStats.Of(1, 0, (1, 10)), Start.AddSeconds(1));
        _activity.Add("node-1", TestStats.Of(5, 0, (1, 10)), Start.AddSeconds(5));
        var metrics = KeyMetrics.Of(_activity.Read(null, Start.AddSeconds(5)), members: 2, copies: 2);
        Assert.Equal(20, metrics.Requests[^1]);
        Assert.Equal(1, metrics.P99Ms[^1]);
    }
}
