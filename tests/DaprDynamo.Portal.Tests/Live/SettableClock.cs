using DaprDynamo.TestKit.Traces;

namespace DaprDynamo.Portal.Tests.Live;

/// <summary>A time provider whose wall clock can be set independently of its monotonic clock.</summary>
internal sealed class SettableClock : TimeProvider
{
    internal DateTimeOffset Now { get; set; } = TestRequests.Start;

    internal TimeSpan Uptime { get; private set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Uptime.Ticks;

    public override DateTimeOffset GetUtcNow() => Now;

    internal void Advance(TimeSpan time)
    {
        Now += time;
        Uptime += time;
    }
}
