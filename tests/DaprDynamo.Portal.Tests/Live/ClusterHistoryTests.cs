using DaprDynamo.Portal.Live;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class ClusterHistoryTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 0, 0, TimeSpan.Zero);

    private readonly ClusterHistory _history = new();

    [Fact]
    public void History_returns_the_snapshot_at_a_given_time()
    {
        _history.Add(TestSnapshots.Of(3), Start);
        _history.Add(TestSnapshots.Of(4), Start.AddSeconds(10));
        Assert.Equal(Start, _history.OldestTime);
        Assert.Equal(
            [3, 3, 3, 4, 4], new[] { -5, 0, 9, 10, 60 }.Select(seconds => _history.SnapshotAt(Start.AddSeconds(seconds))!.Nodes.Count));
    }

    [Fact]
    public void History_stores_no_snapshot_until_the_cluster_has_a_ring()
    {
        _history.Add(ClusterSnapshot.Empty, Start);
        Assert.Null(_history.OldestTime);
        Assert.Null(_history.SnapshotAt(Start));
    }

    [Fact]
    public void History_records_a_node_failure_immediately_but_throttles_statistics_updates()
    {
        var cluster = TestSnapshots.Of(3);
        _history.Add(cluster, Start);
        _history.Add(
            cluster with { Nodes = cluster.With("node-1", node => node with { Stats = TestStats.Of(1) }).Nodes }, Start.AddSeconds(1));
        Assert.Null(_history.SnapshotAt(Start.AddSeconds(1))!.Nodes["node-1"].Stats);
        _history.Add(cluster.With("node-1", node => node with { Feed = FeedState.Lost }), Start.AddSeconds(1.2));
        Assert.Equal(FeedState.Lost, _history.SnapshotAt(Start.AddSeconds(2))!.Nodes["node-1"].Feed);
    }

    [Fact]
    public void Consecutive_snapshots_share_the_objects_of_an_unchanged_ring_and_node()
    {
        var cluster = TestSnapshots.Of(3).With("node-1", node => node with { Stats = TestStats.Of(1, 0, (1, 5)) });
        _history.Add(cluster, Start);
        _history.Add(cluster.With("node-1", node => node with { Stats = TestStats.Of(9, 0, (1, 50)) }), Start.AddSeconds(5));
        var first = _history.SnapshotAt(Start)!;
        var second = _history.SnapshotAt(Start.AddSeconds(5))!;
        Assert.Same(first.Ring, second.Ring);
        Assert.Same(first.Nodes["node-1"], second.Nodes["node-1"]);
        Assert.Empty(first.Nodes["node-1"].Stats!.Operations);
        Assert.Equal(10, first.Nodes["node-1"].Stats!.Store.LiveKeys);
    }

    [Fact]
    public void History_covers_15_minutes()
    {
        for (var minute = 0; minute <= 60; minute++)
        {
            _history.Add(TestSnapshots.Of(1 + minute), Start.AddMinutes(minute));
        }

        Assert.Equal(Start.AddMinutes(45), _history.OldestTime);
        Assert.Equal(46, _history.SnapshotAt(Start.AddMinutes(45.5))!.Nodes.Count);
    }

    [Fact]
    public void Number_of_recorded_snapshots_is_bounded()
    {
        var rings = new[] { TestSnapshots.Of(2), TestSnapshots.Of(3) };
        for (var change = 0; change <= ClusterHistory.MaxSnapshots; change++)
        {
            _history.Add(rings[change % 2], Start.AddMilliseconds(change));
        }

        Assert.Equal(Start.AddMilliseconds(1), _history.OldestTime);
    }
}
