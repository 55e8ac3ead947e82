using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>The reasons why a key needs background work. Their numbers are stored in the database.</summary>
public enum DueKind
{
    /// <summary>The record is a tombstone. The time is its <see cref="StoredRecord.ChangedAtMs"/>.</summary>
    Deletion = 0,

    /// <summary>A value expires, in cluster time. A record has one entry for each distinct expiry of its values.</summary>
    Expiry = 1,

    /// <summary>
    /// The key may have a Paxos register with an uncommitted proposal, or without a record. The time is 0. Other keys may be listed too.
    /// </summary>
    Register = 2,

    /// <summary>Takes the place of an <see cref="Expiry"/> once the bytes of its values are dropped.</summary>
    DroppedValue = 3,
}

/// <summary>An entry of the index of keys that need background work.</summary>
/// <param name="AtMs">The time that <see cref="DueKind"/> describes, in milliseconds since 1970.</param>
/// <param name="EndsRecord">Whether the record has no value from that time on.</param>
public readonly record struct DueKey(long AtMs, Key Key, bool EndsRecord);

/// <summary>Selects the entries of one kind in one partition, within a range of times that includes both ends.</summary>
public sealed record DueQuery(int Partition, DueKind Kind, long FromMs, long ToMs)
{
    /// <summary>Among the entries at <see cref="FromMs"/>, selects only those after this key; null for all.</summary>
    public Key? After { get; init; }

    /// <summary>The maximum number of entries in the page, 1 or more.</summary>
    public int Limit { get; init; } = int.MaxValue;

    /// <summary>Returns the query for the page after the given one; null if that was the last.</summary>
    public DueQuery? Following(DuePage page) =>
        page.Keys.Count < Limit ? null : this with { FromMs = page.Keys[^1].AtMs, After = page.Keys[^1].Key };
}

/// <summary>One page of the result of a <see cref="DueQuery"/>.</summary>
/// <param name="Keys">The entries.</param>
/// <param name="NextAtMs">A lower bound on the times of the entries after the page; <see cref="long.MaxValue"/> if there are none.</param>
public sealed record DuePage(IReadOnlyList<DueKey> Keys, long NextAtMs);
