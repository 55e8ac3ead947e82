namespace DaprDynamo.Cluster.Scheduling;

/// <summary>The time by which an operation must complete, on the monotonic clock of a <see cref="TimeProvider"/>.</summary>
/// <param name="Timestamp">A timestamp of the <see cref="TimeProvider"/>.</param>
public readonly record struct Deadline(long Timestamp)
{
    /// <summary>A deadline that never passes.</summary>
    public static readonly Deadline Never = new(long.MaxValue);

    /// <summary>Creates a deadline that passes after a timeout.</summary>
    public static Deadline After(TimeSpan timeout, TimeProvider time) =>
        new(time.GetTimestamp() + (long)(timeout.TotalSeconds * time.TimestampFrequency));

    /// <summary>Returns the earlier of two deadlines.</summary>
    public Deadline Min(Deadline other) => other.Timestamp < Timestamp ? other : this;

    internal Deadline Max(Deadline other) => other.Timestamp > Timestamp ? other : this;

    /// <summary>Whether the deadline has passed.</summary>
    public bool HasPassed(TimeProvider time) => Remaining(time) == TimeSpan.Zero;

    /// <summary>Returns the time until the deadline; zero if it has passed.</summary>
    public TimeSpan Remaining(TimeProvider time)
    {
        var remaining = time.GetElapsedTime(time.GetTimestamp(), Timestamp);
        return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
    }
}
