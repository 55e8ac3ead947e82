namespace DaprDynamo.Cluster.Scheduling;

/// <summary>
/// The time by which values expire: a <see cref="ClockRange"/> that contains the right time even if a minority of the members' clocks is
/// wrong. TTLs start at its latest bound and expire by its earliest, so a value does not expire early, whichever clocks the two nodes
/// involved can sample. Heartbeats sample the peers' wall clocks. Thread-safe.
/// <list type="bullet">
/// <item>The time becomes known once the sampled clocks yield a range.</item>
/// <item>It stays known when peers fail or join. The node keeps the last range until the clocks yield a new one.</item>
/// <item>It becomes unknown when the local wall clock jumps relative to the monotonic clock. Either the clock was set, or the machine was
/// suspended, and only new samples can show which. Every reading checks for a jump, so a stale offset is never used.</item>
/// </list>
/// </summary>
internal sealed class ClusterTime
{
    /// <summary>
    /// How much too early a value may expire, which is what clients' leases allow for. The limits on measurement errors derive from it:
    /// half is for the samples of the node that starts a TTL and the node that ends it, and half for an undetected jump of a clock.
    /// </summary>
    internal const long ToleranceMs = 2_000;

    /// <summary>
    /// The largest change of the wall clock relative to the monotonic clock that counts as drift. A larger change is a jump, which makes
    /// the cluster time unknown.
    /// </summary>
    private const long MaxDriftMs = ToleranceMs / 2;

    /// <summary>How fast the monotonic clock may gain on the right time: 500 ppm, ten times the error of an ordinary quartz.</summary>
    private const double MaxDriftRate = 0.0005;

    private const int MaxClockReadAttempts = 3;

    /// <summary>
    /// The longest time that reading the monotonic clock and the wall clock together may take. If it takes longer, both are read again,
    /// because the delay could look like a clock jump.
    /// </summary>
    private static readonly TimeSpan MaxClockReadTime = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The longest heartbeat round trip that still yields a sample of the peer's clock. A slower one is too imprecise, because the peer may
    /// have read its clock at any moment of the round trip.
    /// </summary>
    private static readonly TimeSpan MaxRoundTrip = TimeSpan.FromMilliseconds(ToleranceMs / 2);

    /// <summary>
    /// The age after which a sample of a peer's clock is discarded. Otherwise the last samples of failed peers could outvote the peers that
    /// still respond.
    /// </summary>
    private static readonly TimeSpan MaxSampleAge = TimeSpan.FromSeconds(30);

    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Sample> _samples = new(StringComparer.Ordinal);
    private IReadOnlyCollection<string>? _peers;
    private long _jumpDetectedAt = long.MinValue;
    private volatile Estimate _estimate;

    // The best lower bound that samples have established; null if the time was never known.
    private Sample? _lowerBound;

    internal ClusterTime(TimeProvider time)
    {
        _time = time;
        _startedAt = time.GetTimestamp();
        _estimate = new(ReadLocalClocks().WallOriginMs, Range: default, IsKnown: false);
    }

    /// <summary>Whether the time may be used to assign and evaluate expiries.</summary>
    internal bool IsKnown => Read().IsKnown;

    /// <summary>How far the local wall clock is ahead of the cluster time; negative if it is behind.</summary>
    internal TimeSpan LocalSkew => TimeSpan.FromMilliseconds(_estimate.Range.SkewOf(0));

    internal TimeReading Read()
    {
        var local = ReadLocalClocks();
        var estimate = _estimate;
        if (Math.Abs(local.WallOriginMs - estimate.WallOriginMs) > MaxDriftMs)
        {
            lock (_lock)
            {
                TrackWallClockDrift();
                UpdateRange();
                estimate = _estimate;
            }
        }

        var earliestMs = estimate.WallOriginMs + local.UptimeMs + estimate.Range.EarliestMs;
        return new(earliestMs, estimate.IsKnown) { UncertaintyMs = estimate.Range.WidthMs };
    }

    /// <summary>Whether an expiry has certainly passed; false while the time is unknown.</summary>
    /// <param name="expiresAtMs">The expiry, in milliseconds since 1970; 0 for none.</param>
    internal bool HasPassed(long expiresAtMs) => expiresAtMs != 0 && Read().HasPassed(expiresAtMs);

    /// <summary>Records the wall clock that a peer has just reported. It takes effect with the next <see cref="Update"/>.</summary>
    /// <param name="nodeId">The peer.</param>
    /// <param name="utcMs">Its wall clock, in milliseconds since 1970; 0 if its release does not report one.</param>
    /// <param name="sentAt">When the request was sent, as a local timestamp.</param>
    internal void AddSample(string nodeId, long utcMs, long sentAt)
    {
        lock (_lock)
        {
            var local = TrackWallClockDrift();
            var roundTrip = _time.GetElapsedTime(sentAt, local.Timestamp);

            // Use the peer's clock sample only if the round trip was short, and began after the last jump of the local clock. A jump may
            // mean that this machine was suspended. The monotonic clock stops during a suspend, so a long round trip would look short.
            if (utcMs > 0 && roundTrip <= MaxRoundTrip && sentAt >= _jumpDetectedAt)
            {
                var peerNowMs = utcMs + ((long)roundTrip.TotalMilliseconds / 2);
                _samples[nodeId] = new(peerNowMs - local.UptimeMs, local.Timestamp);
            }
        }
    }

    /// <summary>Recomputes the time from the local clock and the recent samples.</summary>
    /// <param name="peers">The other members of the cluster.</param>
    internal void Update(IReadOnlyCollection<string> peers)
    {
        // Search the peers in a set. This runs after every heartbeat response, so a linear search for each sample would make a node's idle
        // work grow with the cube of the cluster's size.
        var peerIds = peers.ToHashSet(StringComparer.Ordinal);
        lock (_lock)
        {
            _peers = peers;
            var now = TrackWallClockDrift().Timestamp;
            foreach (var (nodeId, sample) in _samples)
            {
                if (!peerIds.Contains(nodeId) || _time.GetElapsedTime(sample.ReceivedAt, now) > MaxSampleAge)
                {
                    _samples.Remove(nodeId);
                }
            }

            UpdateRange();
        }
    }

    private void UpdateRange()
    {
        if (_peers is null)
        {
            return;
        }

        var members = _peers.Count + 1;
        List<long> offsets = new(members) { 0 };
        var confirming = 1;
        foreach (var peerId in _peers)
        {
            if (_samples.TryGetValue(peerId, out var sample))
            {
                var offset = sample.OriginMs - _estimate.WallOriginMs;
                offsets.Add(offset);
                confirming += Math.Abs(_estimate.Range.SkewOf(offset)) <= MaxDriftMs ? 1 : 0;
            }
        }

        offsets.Sort();
        if (ClockRange.Of(offsets, members) is { } sampled)
        {
            AdoptRange(sampled, hasAllClocks: offsets.Count == members);
            return;
        }

        // Too few clocks agree, perhaps because the local wall clock was set to a wrong time. The cluster time that was estimated before
        // that jump would then still be right. Count this node plus the peers whose clocks match that estimate, and accept the estimate if
        // they are a majority.
        if (_lowerBound is not null && confirming * 2 > members)
        {
            _estimate = _estimate with { IsKnown = true };
        }
    }

    /// <summary>
    /// Makes a sampled range the estimate. While clocks are missing, the previous lower bound still applies, less the possible drift since.
    /// Otherwise the failure of a peer could set the time back to a slow clock, and expired values would reappear.
    /// </summary>
    private void AdoptRange(ClockRange sampled, bool hasAllClocks)
    {
        var rememberedMs = !hasAllClocks && _lowerBound is { } bound
            ? bound.OriginMs - _estimate.WallOriginMs - (long)(_time.GetElapsedTime(bound.ReceivedAt).TotalMilliseconds * MaxDriftRate)
            : long.MinValue;
        var earliestMs = Math.Clamp(rememberedMs, sampled.EarliestMs, sampled.LatestMs);
        if (earliestMs != rememberedMs)
        {
            _lowerBound = new(_estimate.WallOriginMs + earliestMs, _time.GetTimestamp());
        }

        _estimate = _estimate with { Range = sampled with { EarliestMs = earliestMs }, IsKnown = true };
    }

    /// <summary>Tracks the drift of the local wall clock, or discards the samples if it has jumped. The caller holds the lock.</summary>
    private LocalClocks TrackWallClockDrift()
    {
        var local = ReadLocalClocks();
        var changeMs = local.WallOriginMs - _estimate.WallOriginMs;
        if (Math.Abs(changeMs) <= MaxDriftMs)
        {
            _estimate = _estimate with { WallOriginMs = local.WallOriginMs };
            return local;
        }

        // The wall clock has jumped. Adjust the offset by the opposite amount, so that the estimated cluster time continues smoothly, and
        // mark it as unknown until new samples confirm it.
        _estimate = new(local.WallOriginMs, _estimate.Range.ShiftedBy(-changeMs), IsKnown: false);
        _samples.Clear();
        _jumpDetectedAt = local.Timestamp;
        return local;
    }

    private LocalClocks ReadLocalClocks()
    {
        for (var attempt = 1; ; attempt++)
        {
            var before = _time.GetTimestamp();
            var wallMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
            var after = _time.GetTimestamp();
            if (_time.GetElapsedTime(before, after) <= MaxClockReadTime || attempt == MaxClockReadAttempts)
            {
                var uptimeMs = (long)_time.GetElapsedTime(_startedAt, after).TotalMilliseconds;
                return new(after, uptimeMs, wallMs - uptimeMs);
            }
        }
    }

    /// <summary>One combined reading of this node's monotonic clock and wall clock.</summary>
    /// <param name="Timestamp">The monotonic clock.</param>
    /// <param name="UptimeMs">The monotonic time since the node started.</param>
    /// <param name="WallOriginMs">The wall clock minus the uptime. It is constant unless the wall clock drifts or jumps.</param>
    private readonly record struct LocalClocks(long Timestamp, long UptimeMs, long WallOriginMs);

    /// <summary>One measurement of a time, such as a peer's wall clock.</summary>
    /// <param name="OriginMs">That time minus this node's uptime, so that a drifting local wall clock does not drag it along.</param>
    /// <param name="ReceivedAt">The local timestamp of the measurement.</param>
    private readonly record struct Sample(long OriginMs, long ReceivedAt);

    /// <summary>This node's current estimate of the cluster time, as an offset from its wall clock.</summary>
    /// <param name="WallOriginMs">The latest <see cref="LocalClocks.WallOriginMs"/>.</param>
    /// <param name="Range">The bounds of the cluster time, relative to the local wall clock.</param>
    /// <param name="IsKnown">Whether enough clocks have confirmed the offset since the start or the last jump.</param>
    private sealed record Estimate(long WallOriginMs, ClockRange Range, bool IsKnown);
}
