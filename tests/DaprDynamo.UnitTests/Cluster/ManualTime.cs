namespace DaprDynamo.UnitTests.Cluster;

/// <summary>A clock that advances only when a test advances it. It does not support timers.</summary>
internal sealed class ManualTime : TimeProvider
{
    private TimeSpan _elapsed = TimeSpan.FromDays(1);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _elapsed.Ticks;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch + Offset + _elapsed;

    /// <summary>Added to the wall clock only. Changing it simulates a clock jump, because the monotonic timestamp is unaffected.</summary>
    internal TimeSpan Offset { get; set; } = TimeSpan.FromDays(20_000);

    internal void Advance(TimeSpan by) => _elapsed += by;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        throw new NotSupportedException();
}
