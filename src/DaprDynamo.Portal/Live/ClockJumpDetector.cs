namespace DaprDynamo.Portal.Live;

/// <summary>
/// Detects jumps of the system clock by comparing it with the monotonic clock. Callers shift their stored timestamps by the jump, because
/// they would otherwise be in the future or decades in the past. Not thread-safe.
/// </summary>
internal sealed class ClockJumpDetector(TimeProvider time)
{
    // The smallest difference between the system clock and the monotonic clock that counts as a jump. Smaller ones are normal clock
    // synchronization.
    private static readonly TimeSpan MinJump = TimeSpan.FromSeconds(1);

    // The largest forward clock jump that is treated as the machine waking from sleep, after which stored timestamps are still correct. A
    // larger jump means that the clock had not been set yet.
    private static readonly TimeSpan MaxPlausibleSystemSleep = TimeSpan.FromDays(7);

    private DateTimeOffset _lastTime = time.GetUtcNow();
    private long _lastTimestamp = time.GetTimestamp();

    /// <summary>Returns the size of the jump since the last call; zero if there was none.</summary>
    internal TimeSpan DetectJump()
    {
        var now = time.GetUtcNow();
        var timestamp = time.GetTimestamp();
        var change = now - _lastTime - time.GetElapsedTime(_lastTimestamp, timestamp);
        if (change.Duration() < MinJump)
        {
            return TimeSpan.Zero;
        }

        _lastTime = now;
        _lastTimestamp = timestamp;
        return change < TimeSpan.Zero || change > MaxPlausibleSystemSleep ? change : TimeSpan.Zero;
    }
}
