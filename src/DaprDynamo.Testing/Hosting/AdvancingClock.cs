namespace DaprDynamo.Testing.Hosting;

/// <summary>
/// The system clock, with a wall time that can jump ahead. Timestamps and timers stay real, so a jump times out no request or heartbeat.
/// </summary>
internal sealed class AdvancingClock : TimeProvider
{
    private long _offsetTicks;

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Interlocked.Read(ref _offsetTicks));

    internal void Advance(TimeSpan duration) => Interlocked.Add(ref _offsetTicks, duration.Ticks);
}
