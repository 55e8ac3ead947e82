namespace DaprDynamo.Benchmarks.Compare;

/// <summary>The kind of requests that the clients send in a measurement.</summary>
internal enum Workload
{
    /// <summary>Writes of keys that do not exist yet.</summary>
    Creates,

    /// <summary>Unconditional writes of single keys.</summary>
    Puts,

    /// <summary>Reads of single keys.</summary>
    Gets,

    /// <summary>Batches of 100 writes.</summary>
    BatchPuts,

    /// <summary>Batches of 100 reads.</summary>
    BatchGets,

    /// <summary>Four reads for every write.</summary>
    Mixed,

    /// <summary>Conditional writes (compare-and-swap) without contention, so every condition holds.</summary>
    Conditional,

    /// <summary>Conditional writes of several clients to one key. The first succeeds, and the others retry.</summary>
    OneKey,

    /// <summary>Like <see cref="Conditional"/>, but each request is a transaction on three keys.</summary>
    Transactions,

    /// <summary>Linearizable writes of existing keys, with an idempotency key. For etcd, they are puts.</summary>
    Overwrites,

    /// <summary>Like <see cref="Overwrites"/>, but of keys that do not exist yet.</summary>
    NewKeyOverwrites,

    /// <summary>Batches of 100 <see cref="Overwrites"/>. For etcd, they are transactions.</summary>
    BatchOverwrites,

    /// <summary>Linearizable reads.</summary>
    StrongGets,

    /// <summary>Reads that extend the expiry of the value.</summary>
    Renewals,

    /// <summary>Like <see cref="Overwrites"/>, but all clients use the same key.</summary>
    HotOverwrites,

    /// <summary>Like <see cref="StrongGets"/>, but all clients use the same key.</summary>
    HotStrongGets,

    /// <summary>Like <see cref="Renewals"/>, but all clients use the same key.</summary>
    HotRenewals,

    /// <summary>Increments of one key, with <c>--typed</c>. For etcd, they are compare-and-swap loops.</summary>
    Increments,

    /// <summary>Increments of different keys, with <c>--typed</c>.</summary>
    Counters,

    /// <summary><see cref="Overwrites"/> with <c>--typed</c>, while unmeasured callers overwrite a key that transactions lock.</summary>
    BesideLockedKey,
}
