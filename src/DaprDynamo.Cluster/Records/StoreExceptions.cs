using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>The base class of store failures. The message is written for an operator.</summary>
public abstract class StoreException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>The disk is full. The call changed nothing, and reads still work.</summary>
public sealed class StoreFullException(string message, Exception? cause = null) : StoreException(message, cause);

/// <summary>The store's queue of changes is full, or its disk is stalled. The call changed nothing, and can be retried shortly.</summary>
public sealed class StoreBusyException(string message, Exception? cause = null) : StoreException(message, cause);

/// <summary>Stored data is corrupt or cannot be accessed. The message names the fault and the remedy.</summary>
public sealed class StoreCorruptException(string message, Exception? cause = null) : StoreException(message, cause)
{
    /// <summary>The affected key, if the corruption is limited to one key's record, Paxos state or hint; otherwise null.</summary>
    public Key? Key { get; init; }

    /// <summary>
    /// Whether the corrupt data is the Paxos state (register) of <see cref="Key"/>, rather than its stored values (record).
    /// </summary>
    public bool IsPaxosStateCorrupt { get; init; }
}

/// <summary>The stored data is intact but incompatible: it has another partition count, or is from another program or version.</summary>
public sealed class StoreMismatchException(string message, Exception? cause = null) : StoreException(message, cause);

/// <summary>Another process has the data directory open.</summary>
public sealed class StoreLockedException(string message, Exception? cause = null) : StoreException(message, cause);

/// <summary>A change was not stored, because it violates an invariant. That is a defect of the engine, and not of the disk.</summary>
internal sealed class StoreInvariantException(string invariant) : StoreException($"An internal invariant was violated: {invariant}");
