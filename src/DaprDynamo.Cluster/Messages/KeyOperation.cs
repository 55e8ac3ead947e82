using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>What a client wants done with one key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Quorum">How many replicas must answer, 1 or more; more than N counts as N; null for the cluster's default.</param>
public abstract record KeyOperation(Key Key, int? Quorum)
{
    /// <summary>
    /// Whether a majority of the key's own replicas decides it, in one order with all others of the key that they decide: conditional writes,
    /// overwrites and strong reads. Each sees those that were answered before it. Members that stand in for replicas have no say.
    /// </summary>
    public bool IsDecided { get; init; }

    /// <summary>Whether it gives a value an end. Only members that know of ends may get it.</summary>
    public bool SetsEnd => this is WriteKey { ExpiresAtMs: not 0 } or ReadKey { PutsOffToMs: not 0 };

    /// <summary>Whether it leaves the key as it is.</summary>
    public bool IsRead => this is ReadKey { PutsOffToMs: 0 };

    /// <summary>What it is called.</summary>
    public Verb Verb => this is not WriteKey write ? Verb.Get
        : write.Value is null ? Verb.Delete
        : write.Expected.HasValue == false ? Verb.Create
        : Verb.Put;
}

/// <summary>Read the key's siblings.</summary>
/// <param name="Key">The key.</param>
/// <param name="Quorum">How many replicas must answer; see <see cref="KeyOperation"/>.</param>
public sealed record ReadKey(Key Key, int? Quorum) : KeyOperation(Key, Quorum)
{
    /// <summary>Until when the values read are to last at least, in milliseconds since 1970; 0 to leave their ends. Those without an end keep having none.</summary>
    public long PutsOffToMs { get; init; }

    /// <summary>The expiry is extended only if the key meets this condition. Only a linearizable read may have one.</summary>
    public Condition RenewsIf { get; init; } = Condition.None;
}

/// <summary>Write a value in place of what the client has seen, or delete that.</summary>
/// <param name="Key">The key.</param>
/// <param name="Quorum">How many replicas must answer; see <see cref="KeyOperation"/>.</param>
/// <param name="Value">JSON text in UTF-8; null to delete.</param>
/// <param name="Seen">What the client has seen of the key; null for whatever is read for the condition.</param>
/// <param name="Expected">
/// What the key must be like. Of two writes at the same moment, at two nodes, both may find it so, unless they are decided: then one at most does.
/// </param>
public sealed record WriteKey(Key Key, int? Quorum, ReadOnlyMemory<byte>? Value, VersionVector? Seen, Condition Expected) : KeyOperation(Key, Quorum)
{
    /// <summary>Makes a linearizable write idempotent: a retry gets the outcome of the first attempt.</summary>
    public RequestIdentity Request { get; init; }

    /// <summary>When the value ends, in milliseconds since 1970; 0 when it stays.</summary>
    public long ExpiresAtMs { get; init; }

    /// <summary>Whether the value ends when what it replaces would have ended. There must be something then.</summary>
    public bool KeepsEnd { get; init; }

    /// <summary>Writes the key's first value.</summary>
    public static WriteKey Create(Key key, int? quorum, ReadOnlyMemory<byte> value) => new(key, quorum, value, Seen: null, Condition.NoValue);

    /// <summary>Writes a value in place of what the client has seen.</summary>
    public static WriteKey Put(Key key, int? quorum, ReadOnlyMemory<byte> value, VersionVector seen) => new(key, quorum, value, seen, Condition.None);

    /// <summary>Deletes what the client has seen; without that, whatever a read finds now.</summary>
    public static WriteKey Delete(Key key, int? quorum, VersionVector? seen) => new(key, quorum, Value: null, seen, Condition.AnyValue);

    /// <summary>Writes a value, or deletes what is there, if the key is as expected: decided by a majority, and in place of all that stands there.</summary>
    public static WriteKey Decide(Key key, int? quorum, ReadOnlyMemory<byte>? value, Condition expected) =>
        new(key, quorum, value, Seen: null, expected) { IsDecided = true };
}

/// <summary>What operations are called. Numbers are sent between nodes: only ever add to them.</summary>
public enum Verb
{
    /// <summary>A read.</summary>
    Get = 1,

    /// <summary>A write of the first value.</summary>
    Create = 2,

    /// <summary>Any other write of a value.</summary>
    Put = 3,

    /// <summary>A write that leaves no value.</summary>
    Delete = 4,
}
