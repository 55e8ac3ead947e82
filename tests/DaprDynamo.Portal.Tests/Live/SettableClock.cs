using DaprDynamo.TestKit.Traces;
using Microsoft.Extensions.Time.Testing;

namespace DaprDynamo.Portal.Tests.Live;

/// <summary>A time provider whose wall clock can be set independently of its monotonic clock.</summary>
internal sealed class SettableClock : TimeProvider
{
    internal DateTimeOffset Now { get; set; } = TestRequests.Start;

    internal TimeSpan Uptime { get; private set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Uptime.Ticks;

    public override DateTimeOffset GetUtcNow() => Now;

    // These timers never fire. A real one would report a busy machine's slow disk as hanging, and reads of the history would be empty.
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new FakeTimeProvider().CreateTimer(callback, state, dueTime, period);

    internal void Advance(TimeSpan time)
    {
        Now += time;
        Uptime += time;
    }
}
