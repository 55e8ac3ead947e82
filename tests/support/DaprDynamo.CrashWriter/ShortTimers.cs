namespace DaprDynamo.CrashWriter;

/// <summary>Shortens the store's pauses, so that its background work runs within the short life of the process.</summary>
internal sealed class ShortTimers : TimeProvider
{
    private static readonly TimeSpan MaxDueTime = TimeSpan.FromMilliseconds(20);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, dueTime < MaxDueTime ? dueTime : MaxDueTime, period);
}
