using Microsoft.Extensions.Time.Testing;

namespace DaprDynamo.Tests.Backups;

/// <summary>A clock on which every delay ends immediately, because starting it advances the time.</summary>
internal sealed class SkippingClock : FakeTimeProvider
{
    internal TimeSpan Skipped => GetUtcNow() - Start;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Advance(dueTime);
        return base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
