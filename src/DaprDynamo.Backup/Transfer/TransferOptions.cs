using DaprDynamo.Backup.Entries;

namespace DaprDynamo.Backup.Transfer;

/// <summary>The options that reading entries from a cluster and writing entries to it have in common.</summary>
public closed record TransferOptions
{
    /// <summary>The default of <see cref="RetryTimeout"/>, in seconds. It is long enough for a node to restart.</summary>
    public const int DefaultRetryTimeoutSeconds = 60;

    /// <summary>The maximum number of keys per second, 1 or more; null for no limit.</summary>
    public int? MaxKeysPerSecond { get; init; }

    /// <summary>How long to keep retrying while the cluster lets the transfer make no progress.</summary>
    public TimeSpan RetryTimeout { get; init; } = TimeSpan.FromSeconds(DefaultRetryTimeoutSeconds);

    /// <summary>Called with the reason, as a sentence, before each wait for a retry. It may be called concurrently.</summary>
    public Action<string>? OnRetry { get; init; }

    /// <summary>The clock for the rate limit and the retries.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}

/// <summary>The options of an <see cref="EntrySource"/>.</summary>
public sealed record SourceOptions : TransferOptions
{
    /// <summary>The prefix of the keys; empty for all keys.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Which replicas are read.</summary>
    public ReadScope Scope { get; init; }

    /// <summary>Whether lost records are no reason to fail or warn, because the caller only needs the keys that exist.</summary>
    public bool IgnoresLostRecords { get; init; }
}

/// <summary>Which replicas an <see cref="EntrySource"/> reads, and what it does if some of them do not respond.</summary>
public enum ReadScope
{
    /// <summary>A read quorum, as in an ordinary listing. Writes that are still held as hints can be missing.</summary>
    Quorum,

    /// <summary>
    /// Every replica, after all hints have been delivered. The entries include every write that was acknowledged before the reading began.
    /// If that cannot be guaranteed, the reading fails.
    /// </summary>
    AllReplicas,

    /// <summary>Every replica that responds. <see cref="EntrySource.Warnings"/> explains why writes may be missing.</summary>
    ReachableReplicas,
}

/// <summary>Returns whether a key's value is that of a lock.</summary>
/// <param name="key">The key.</param>
/// <param name="json">The value.</param>
/// <param name="expires">Whether the value has an expiry.</param>
public delegate bool LockRule(string key, ReadOnlySpan<byte> json, bool expires);

/// <summary>The options of an <see cref="EntryWriter"/>.</summary>
public sealed record WriteOptions : TransferOptions
{
    /// <summary>Whether an entry replaces the values of an existing key. If false, existing keys are counted and left unchanged.</summary>
    public bool Overwrites { get; init; }

    /// <summary>
    /// Whether this is a restore. It fails if another cluster takes over the address, and overwrites only the keys whose values or expiries
    /// differ, so that the others keep their ETags.
    /// </summary>
    public bool IsRestore { get; init; }

    /// <summary>
    /// Whether absent keys are created without consensus, which costs the nodes much less. A concurrent write, or a repetition after a node
    /// has failed, can then add a sibling.
    /// </summary>
    public bool CreatesUnconditionally { get; init; }

    /// <summary>
    /// Whether the entries are changes to an earlier restore. An entry without unexpired values then deletes its key, whose older value
    /// may have no expiry. Entries with values also require <see cref="Overwrites"/> and <see cref="IsRestore"/>.
    /// </summary>
    public bool AppliesChanges { get; init; }

    /// <summary>
    /// Recognizes the locks that a restore neither replaces nor deletes, because the holder would not notice, and another could acquire the
    /// lock too. Null to treat them like any key.
    /// </summary>
    public LockRule? IsLock { get; init; }

    /// <summary>Whether to report what would happen without writing anything.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Called with the totals so far after each batch. The calls are sequential, but may come from any thread.</summary>
    public Action<WriteReport>? OnProgress { get; init; }

    internal bool HoldsLock(string key, IEnumerable<EntryValue> values) =>
        IsLock is { } isLock && values.Any(value => isLock(key, value.Json.Utf8.Span, value.ExpiresAt is not null));
}
