namespace DaprDynamo.Contracts.PublicApi;

/// <summary>One round of a consistent backup: keys that have changed since a position. They replace what the backup has of them.</summary>
public sealed record BackupChangesResponse
{
    /// <summary>The keys, in any order, with their current values. A deleted key has none.</summary>
    public required IReadOnlyList<KeyEntryResponse> Keys { get; init; }

    /// <summary>Send this value as <c>from</c> in the next round. Absent if an obstacle has prevented the first position.</summary>
    public string? Position { get; init; }

    /// <summary>Whether the round has returned all changes from before it began.</summary>
    public bool IsCaughtUp { get; init; }

    /// <summary>Why the round has stopped early, as a sentence. Absent if it has not.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Whether no further round can make the backup consistent.</summary>
    public bool IsObstaclePermanent { get; init; }

    /// <summary>
    /// The moment whose state the listing and all rounds show together, without the values that have expired by then. Absent until a pause
    /// has succeeded.
    /// </summary>
    public DateTimeOffset? ConsistentAt { get; init; }

    /// <summary>How long the round has paused writes, in milliseconds.</summary>
    public int PauseMs { get; init; }
}
