namespace DaprDynamo.UnitTests.Transport.Discovery;

/// <summary>A clock whose timers all fire after one millisecond, regardless of their due time.</summary>
internal sealed class FastForwardTime : TimeProvider
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, TimeSpan.FromMilliseconds(1), period);
}
