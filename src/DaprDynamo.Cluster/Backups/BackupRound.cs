using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Backups;

/// <summary>Asks for the keys that have changed since a position.</summary>
/// <param name="Prefix">The keys' prefix; null for all keys.</param>
/// <param name="From">The position of the previous round; null to get the first position.</param>
/// <param name="MaxSizeBytes">The maximum total size of the values. The first key may exceed it.</param>
public sealed record BackupRoundRequest(Key? Prefix, BackupPosition? From, long MaxSizeBytes)
{
    /// <summary>The last key that the backup has scanned; null after the scan. It needs no changes of later keys.</summary>
    public Key? UpTo { get; init; }

    /// <summary>Whether to pause writes and end the backup, if few changes are left.</summary>
    public bool MayPause { get; init; }

    /// <summary>The named client that sends the request; null for any other caller.</summary>
    public string? Client { get; init; }
}

/// <summary>Why a round has stopped early.</summary>
/// <param name="Reason">The reason, as a sentence.</param>
/// <param name="IsPermanent">Whether no later round can make this backup consistent.</param>
public sealed record BackupObstacle(string Reason, bool IsPermanent = false);

/// <summary>The result of a <see cref="BackupRoundRequest"/>. Its changes and its position hold even if there is an obstacle.</summary>
/// <param name="Position">Where the next round starts; null if there is no first position yet.</param>
/// <param name="Changes">The unexpired values of the changed keys. The record of a deleted key has none.</param>
public sealed record BackupRound(BackupPosition? Position, IReadOnlyDictionary<Key, DottedVersionVectorSet> Changes)
{
    /// <summary>Whether the round has read all changes that were logged before it began.</summary>
    public bool IsCaughtUp { get; init; }

    /// <summary>Null if the round has met none.</summary>
    public BackupObstacle? Obstacle { get; init; }

    /// <summary>The cluster time, in milliseconds since 1970, whose state the scan and all rounds show together; null for none.</summary>
    public long? ConsistentAtMs { get; init; }

    /// <summary>How long the round has paused writes.</summary>
    public TimeSpan Pause { get; init; }

    internal static BackupRound Empty(BackupPosition? position, BackupObstacle? obstacle) =>
        new(position, new Dictionary<Key, DottedVersionVectorSet>()) { Obstacle = obstacle };
}
