using Microsoft.Extensions.Time.Testing;

namespace DaprDynamo.TestKit.Backups;

/// <summary>A clock on which every delay ends immediately, because starting it advances the time.</summary>
public sealed class SkippingClock : FakeTimeProvider
{
    public TimeSpan Skipped => GetUtcNow() - Start;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Advance(dueTime);
        return base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
