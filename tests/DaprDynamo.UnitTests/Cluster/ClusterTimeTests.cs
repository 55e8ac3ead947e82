using System.Collections;
using DaprDynamo.Client.Locks;
using DaprDynamo.Cluster.Scheduling;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public class ClusterTimeTests
{
    private const long HourMs = 3_600_000;

    private static readonly TimeSpan Years = TimeSpan.FromDays(1_000);

    private readonly ManualTime _clock = new();
    private readonly ClusterTime _time;

    public ClusterTimeTests() => _time = new ClusterTime(_clock);

    private long WallMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void Node_whose_clock_is_off_by_years_uses_the_median_time_of_the_cluster(int sign)
    {
        var correctMs = WallMs;
        _clock.Offset += Years * sign;

        Heartbeat(correctMs, correctMs + 20);

        Assert.InRange(_time.Read().UnixTimeMs, correctMs, correctMs + 20);
        Assert.InRange(_time.LocalSkew.TotalDays * sign, 999.9, 1_000.1);
        _clock.Advance(TimeSpan.FromSeconds(5));
        Assert.InRange(_time.Read().UnixTimeMs, correctMs + 5_000, correctMs + 5_020);
    }

    [Fact]
    public void Peer_with_a_slow_clock_does_not_set_cluster_time_back_when_another_peer_fails()
    {
        Heartbeat(WallMs, WallMs - 8_000);
        _clock.Advance(TimeSpan.FromMinutes(1));

        Heartbeat(null, WallMs - 8_000);

        Assert.True(_time.IsKnown);
        Assert.InRange(_time.Read().UnixTimeMs, WallMs - 30, WallMs);
    }

    [Fact]
    public void Leases_allow_for_the_tolerance_of_the_cluster_time() =>
        Assert.Equal(TimeSpan.FromMilliseconds(ClusterTime.ToleranceMs), LeaseTerm.ExpiryTolerance);

    [Theory]
    [InlineData(2, 2)]
    [InlineData(3, 2)]
    [InlineData(3, 3)]
    [InlineData(4, 3)]
    [InlineData(5, 3)]
    [InlineData(5, 4)]
    public void Range_contains_the_right_time_if_one_clock_is_up_to_15_seconds_wrong(int members, int sampled)
    {
        for (var skewMs = -15_000; skewMs <= 15_000; skewMs += 1_000)
        {
            var range = Assert.NotNull(ClockRange.Of([.. Enumerable.Repeat(0L, sampled - 1).Append(skewMs).Order()], members));

            Assert.InRange(0, range.EarliestMs, range.LatestMs);
            Assert.InRange(range.WidthMs, 0, Math.Abs(skewMs));
        }
    }

    [Theory]
    [InlineData(900)]
    [InlineData(-900)]
    public void Local_clock_that_creeps_while_a_peer_is_down_does_not_drag_the_time_along(int stepMs)
    {
        var rightMs = WallMs;
        Heartbeat(rightMs, rightMs);

        for (var step = 0; step < 15; step++)
        {
            _clock.Advance(TimeSpan.FromSeconds(4));
            _clock.Offset += TimeSpan.FromMilliseconds(stepMs);
            rightMs += 4_000;
            Heartbeat(rightMs, null);

            Assert.InRange(rightMs, _time.Read().UnixTimeMs, _time.Read().LatestMs);
        }
    }

    [Fact]
    public void Two_node_cluster_uses_the_time_of_the_clock_that_is_behind()
    {
        Heartbeat(WallMs - 60_000);
        Assert.Equal(new TimeReading(WallMs - 60_000, IsKnown: true), _time.Read());

        Heartbeat(WallMs + 60_000);
        Assert.Equal(new TimeReading(WallMs, IsKnown: true), _time.Read());
    }

    [Fact]
    public void Cluster_time_is_unknown_until_a_majority_of_the_clocks_agree()
    {
        Assert.False(_time.IsKnown);
        Heartbeat(null, null);
        Assert.False(_time.IsKnown);
        Assert.False(_time.HasPassed(1));

        Heartbeat(WallMs - 300_000, null);
        Assert.False(_time.IsKnown);

        Heartbeat(null, WallMs);
        Assert.Equal(new TimeReading(WallMs, IsKnown: true), _time.Read());
    }

    [Fact]
    public void Cluster_time_stays_known_when_peers_fail_or_join()
    {
        Heartbeat(WallMs + HourMs, WallMs + HourMs);
        _clock.Advance(TimeSpan.FromDays(1));

        Heartbeat(null, null, null, WallMs - HourMs);

        Assert.Equal(new TimeReading(WallMs + HourMs, IsKnown: true), _time.Read());
    }

    [Fact]
    public void Old_sample_of_a_failed_peer_does_not_count_towards_the_median()
    {
        Heartbeat(WallMs + 5_000, WallMs + 5_000, WallMs + 5_000, WallMs);
        Assert.Equal(WallMs + 5_000, _time.Read().UnixTimeMs);
        _clock.Advance(TimeSpan.FromMinutes(1));

        Heartbeat(null, null, WallMs + 9_000, WallMs);

        Assert.Equal(WallMs + 9_000, _time.Read().LatestMs);
    }

    [Fact]
    public void Peer_clock_sample_with_a_long_round_trip_is_ignored()
    {
        var sentAt = _clock.GetTimestamp();
        _clock.Advance(TimeSpan.FromSeconds(3));

        _time.AddSample("peer-0", WallMs, sentAt);
        _time.Update(["peer-0"]);

        Assert.False(_time.IsKnown);
    }

    [Fact]
    public void Cluster_time_is_unknown_after_a_machine_suspend_until_a_peer_responds()
    {
        Heartbeat(WallMs, WallMs);

        _clock.Offset += TimeSpan.FromHours(1);

        Assert.False(_time.IsKnown);
        Heartbeat(null, null);
        Assert.False(_time.IsKnown);
        Heartbeat(WallMs, null);
        Assert.Equal(new TimeReading(WallMs, IsKnown: true), _time.Read());
    }

    [Fact]
    public void Clock_sample_in_flight_during_a_machine_suspend_does_not_set_the_cluster_time()
    {
        Heartbeat(WallMs, WallMs);
        var sentAt = _clock.GetTimestamp();
        var beforeMs = WallMs;
        _clock.Advance(TimeSpan.FromMilliseconds(1));
        _clock.Offset += TimeSpan.FromHours(1);

        _time.AddSample("peer-0", beforeMs, sentAt);
        _time.AddSample("peer-1", beforeMs, sentAt);
        Heartbeat(null, null);

        Assert.False(_time.IsKnown);
    }

    [Fact]
    public void Single_node_uses_its_own_wall_clock_as_cluster_time_after_a_machine_suspend()
    {
        Heartbeat();

        _clock.Offset += TimeSpan.FromHours(1);

        Assert.Equal(new TimeReading(WallMs, IsKnown: true), _time.Read());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void Node_regains_cluster_time_after_a_clock_jump_even_if_a_peer_is_down(int sign)
    {
        var correctMs = WallMs;
        Heartbeat(correctMs, correctMs);

        _clock.Offset += Years * sign;

        Assert.Equal(new TimeReading(correctMs, IsKnown: false), _time.Read());
        Heartbeat(correctMs, null);
        Assert.Equal(new TimeReading(correctMs, IsKnown: true), _time.Read());
    }

    [Fact]
    public void Time_stays_known_and_follows_a_slowly_drifting_wall_clock()
    {
        Heartbeat(WallMs, WallMs);

        for (var day = 0; day < 10; day++)
        {
            _clock.Advance(TimeSpan.FromDays(1));
            _clock.Offset += TimeSpan.FromMilliseconds(900);
            Heartbeat(null, null);
        }

        Assert.Equal(new TimeReading(WallMs, IsKnown: true), _time.Read());
    }

    [Fact]
    public void Update_visits_each_of_200_peers_at_most_three_times()
    {
        var peers = new CountingPeers([.. Enumerable.Range(0, 200).Select(static i => $"peer-{i}")]);
        Heartbeat([.. Enumerable.Repeat<long?>(WallMs, peers.Count)]);

        _time.Update(peers);

        Assert.InRange(peers.VisitCount, peers.Count, 3 * peers.Count);
    }

    /// <summary>
    /// Simulates one round of heartbeats. Each argument is the wall clock that a peer reports, or null if the peer does not respond.
    /// </summary>
    private void Heartbeat(params long?[] peerClocks)
    {
        string[] peers = [.. peerClocks.Select(static (_, i) => $"peer-{i}")];
        foreach (var (peer, utcMs) in peers.Zip(peerClocks).Where(static pair => pair.Second is not null))
        {
            _time.AddSample(peer, utcMs!.Value, _clock.GetTimestamp());
        }

        _time.Update(peers);
    }

    /// <summary>A list of peers that counts how many of its items are enumerated.</summary>
    private sealed class CountingPeers(string[] nodeIds) : IReadOnlyCollection<string>
    {
        public int Count => nodeIds.Length;

        internal int VisitCount { get; private set; }

        public IEnumerator<string> GetEnumerator()
        {
            foreach (var nodeId in nodeIds)
            {
                VisitCount++;
                yield return nodeId;
            }
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
