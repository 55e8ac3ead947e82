namespace DaprDynamo.Portal.History;

/// <summary>The kinds of entry in the history database. The numbers are stored, so they must never change.</summary>
internal enum EntryKind
{
    OrdinaryTrace = 1,
    FailedTrace = 2,
    RejectedTrace = 3,
    Event = 4,
    Snapshot = 5,
    Ring = 6,
    UnknownInterval = 7,
    ActivityOf5Seconds = 8,
    ActivityOf30Seconds = 9,
    ActivityOf2Minutes = 10,
    ActivityOf5Minutes = 11,
    Incident = 12,
}

/// <summary>An entry to add to the history database.</summary>
/// <param name="Kind">What the entry contains.</param>
/// <param name="At">The time by which the entry is queried. For traces and events, it comes from a node's clock.</param>
/// <param name="Body">The content, as encoded by <see cref="HistoryJson"/>.</param>
internal sealed record NewEntry(EntryKind Kind, DateTimeOffset At, byte[] Body)
{
    /// <summary>How dispensable the entry is. When a kind exceeds its quota, the entries with the highest rank are deleted first.</summary>
    internal int Rank { get; init; }

    /// <summary>The W3C trace ID; null unless the entry is a trace that has one.</summary>
    internal string? TraceId { get; init; }

    /// <summary>Hashes of what the entry describes, such as the nodes' reports of a request. No two entries share a hash.</summary>
    internal IReadOnlyList<long> Identities { get; init; } = [];
}

/// <summary>An entry that was read from the history database.</summary>
/// <param name="Id">A positive ID that is never reused within a database.</param>
/// <param name="At">The time by which the entry is queried.</param>
/// <param name="Body">The content, as encoded by <see cref="HistoryJson"/>.</param>
internal sealed record StoredEntry(long Id, DateTimeOffset At, byte[] Body);
