using static System.FormattableString;

namespace DaprDynamo.Portal.History;

/// <summary>Describes what <see cref="PortalHistory"/> keeps, so that pages can say what is missing or sampled.</summary>
/// <param name="Duration">How long history is kept.</param>
/// <param name="IsOnDisk">Whether history survives a restart of the portal.</param>
public sealed record HistoryRetention(TimeSpan Duration, bool IsOnDisk)
{
    /// <summary>The maximum number of stored traces of failed requests (5xx).</summary>
    public const int MaxFailedTraces = 20_000;

    /// <summary>The maximum number of stored traces of rejected requests (401, 403 and 429).</summary>
    public const int MaxRejectedTraces = 5000;

    /// <summary>The maximum number of stored cluster events.</summary>
    public const int MaxEvents = 5000;

    /// <summary>The number of slowest requests, and also of sampled requests, that are stored per <see cref="SamplingInterval"/>.</summary>
    public const int TracesPerInterval = 10;

    /// <summary>Sentences for users that explain <see cref="IsUnavailable"/>.</summary>
    public const string UnavailableSummary =
        "History is unavailable, because the portal's disk is not responding. Pages show only the latest traces, events and charts.";

    /// <summary>The interval from which the slowest requests and a sample of the others are stored.</summary>
    public static readonly TimeSpan SamplingInterval = TimeSpan.FromSeconds(10);

    /// <summary>Why history is not on disk or cannot be written, as a sentence; null if it works as configured.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the disk hangs. Queries then return only the recent data that the portal has in memory.</summary>
    public bool IsUnavailable { get; init; }

    /// <summary>The number of traces and events that could not be written since the portal started.</summary>
    public long DroppedRecords { get; init; }

    /// <summary>Sentences for users that say how long and where history is kept, and what is wrong with it.</summary>
    public string StorageSummary =>
        Invariant($"History is kept for {Duration.TotalHours:0} {(Duration.TotalHours > 1 ? "hours" : "hour")}")
        + (IsOnDisk ? "." : ", in memory only: a restart of the portal erases it.")
        + (Problem is null ? "" : $" {Problem}")
        + (IsUnavailable ? $" {UnavailableSummary}" : "")
        + (DroppedRecords == 0 ? "" : Invariant($" Traces and events that could not be saved: {DroppedRecords:N0}."));

    /// <summary>Sentences for users that say which traces are kept.</summary>
    public static string SamplingSummary { get; } =
        Invariant($"Older traces are sampled. The portal keeps up to {MaxFailedTraces:N0} failed and {MaxRejectedTraces:N0} rejected ")
        + Invariant($"requests. Of the others, it keeps the {TracesPerInterval} slowest and {TracesPerInterval} random ones of every ")
        + Invariant($"{SamplingInterval.TotalSeconds:0} seconds, and after an hour at least one of each.");
}
