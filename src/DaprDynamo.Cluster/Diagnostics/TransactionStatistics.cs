namespace DaprDynamo.Cluster.Diagnostics;

/// <summary>Why an attempt of a transaction has ended without effect.</summary>
public enum AbortReason
{
    /// <summary>A condition was not met.</summary>
    Condition,

    /// <summary>An older transaction needed a key, or the attempt was too slow. The coordinator tries again.</summary>
    Conflict,

    /// <summary>A key had no majority, or a limit was reached.</summary>
    Failure,
}

/// <summary>The transactions that a node has coordinated, and the keys that transactions lock on it. Thread-safe.</summary>
public sealed class TransactionStatistics
{
    private readonly long[] _aborts = new long[Enum.GetValues<AbortReason>().Length];
    private readonly TimeProvider _time;
    private volatile Intents _intents = new(Count: 0, OldestSeenAt: 0);
    private long _multiKeyWrites;

    internal TransactionStatistics(TimeProvider time) => _time = time;

    /// <summary>The number of intents and decisions that the node's latest poll of its registers has found.</summary>
    public int IntentCount => _intents.Count;

    /// <summary>The age of the oldest intent or decision, from the poll that first found it; zero if no key is locked.</summary>
    public TimeSpan OldestIntentAge => _intents is { Count: > 0 } intents ? _time.GetElapsedTime(intents.OldestSeenAt) : TimeSpan.Zero;

    /// <summary>The transactions with writes and several keys that the node has committed since it started.</summary>
    internal long MultiKeyWrites => Interlocked.Read(ref _multiKeyWrites);

    /// <summary>Returns the number of attempts that were aborted for a reason since the node started.</summary>
    public long AbortsOf(AbortReason reason) => Interlocked.Read(ref _aborts[(int)reason]);

    internal void CountMultiKeyWrite() => Interlocked.Increment(ref _multiKeyWrites);

    internal void CountAbort(AbortReason reason) => Interlocked.Increment(ref _aborts[(int)reason]);

    /// <param name="seenAt">For each intent, the timestamp at which it was first found.</param>
    internal void SetIntents(IReadOnlyCollection<long> seenAt) => _intents = new(seenAt.Count, seenAt.DefaultIfEmpty().Min());

    private sealed record Intents(int Count, long OldestSeenAt);
}
