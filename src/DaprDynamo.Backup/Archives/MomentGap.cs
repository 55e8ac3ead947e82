using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Archives;

/// <summary>The time between a saved moment and that of <c>--until</c>. A restore lacks the writes in this gap.</summary>
/// <param name="Interval">The follower's interval; for a file that records none, the default.</param>
internal sealed record MomentGap(DateTimeOffset Moment, TimeSpan Length, TimeSpan Interval)
{
    /// <summary>Whether the follower may have been stalled. Files cannot tell that from a time without changes.</summary>
    internal bool IsSuspicious => Length > 2 * Interval;

    /// <returns>Null without <c>--until</c>.</returns>
    internal static MomentGap? Of(BackupOrigin origin, DateTimeOffset? until) => until - origin.ConsistentAt is { } length
        ? new(origin.ConsistentAt!.Value, length, origin.Interval ?? BackupOrigin.DefaultInterval)
        : null;

    public override string ToString() => $"The moment {MomentText.Of(Moment)} lies {LengthText} before the requested time.";

    private string LengthText => Length switch
    {
        { TotalMinutes: < 2 } => $"{Length.TotalSeconds:0.#} s",
        { TotalHours: < 2 } => $"{Length.TotalMinutes:0.#} min",
        _ => $"{Length.TotalHours:#,0.#} h",
    };
}
