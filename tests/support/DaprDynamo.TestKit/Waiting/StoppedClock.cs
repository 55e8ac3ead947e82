namespace DaprDynamo.TestKit.Waiting;

/// <summary>
/// A clock on which no time passes, and whose timers never fire. Unlike <c>FakeTimeProvider</c>, it needs no package, so that
/// <see cref="StartupHook"/> can install it in any program.
/// </summary>
public sealed class StoppedClock : TimeProvider
{
    /// <inheritdoc/>
    public override long GetTimestamp() => 0;

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => new StoppedTimer();

    private sealed class StoppedTimer : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => true;

        public void Dispose()
        {
            // The timer holds no resources.
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
