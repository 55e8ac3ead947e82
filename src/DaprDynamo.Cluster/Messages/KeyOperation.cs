using System.Collections.Immutable;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>A client's operation on one key.</summary>
/// <param name="Quorum">How many replicas must respond, 1 or more. A value above N means N, and null means the cluster's default.</param>
public closed record KeyOperation(Key Key, int? Quorum)
{
    // Null unless the operation is linearizable.
    private readonly OperationRoute? _proposerRoute;

    /// <summary>
    /// Whether the operation is linearizable: a conditional write, an overwrite or a strong read. Paxos among the key's own replicas orders
    /// these operations, so each sees all that completed before it began. Fallback nodes do not take part.
    /// </summary>
    public bool IsLinearizable
    {
        get => _proposerRoute is not null;
        init => _proposerRoute = value ? OperationRoute.Proposer : null;
    }

    /// <summary>How the cluster executes the operation. Only the routes of linearizable operations can be assigned.</summary>
    public OperationRoute Route
    {
        get => _proposerRoute ?? this switch
        {
            { IsRead: true } => OperationRoute.QuorumRead,
            ReadKey or WriteKey { Value: null, Seen: null } => OperationRoute.OrderedIfHealthy,
            WriteKey { KeepsExpiry: true } => OperationRoute.QuorumWriteAtProposer,
            _ => OperationRoute.QuorumWrite,
        };
        internal init => _proposerRoute = value;
    }

    /// <summary>
    /// The cluster time from which the operation must not change its key, in milliseconds since 1970; 0 for no limit. Unlike a timeout, it
    /// does not restart when a paused node wakes, so a write or renewal that its client has abandoned cannot overtake a later one.
    /// </summary>
    public long NotAfterMs { get; init; }

    /// <summary>
    /// How long the operation may wait for a transaction's lock; 0 for as long as its deadline allows. With a limit, it does not wait for a
    /// missing majority either, and ends as <see cref="OperationStatus.StillQueued"/>, so that one key does not hold up its whole batch.
    /// </summary>
    public int MaxBlockedMs { get; init; }

    /// <summary>Whether an operation, as a client has sent it, may be executed by the key's proposer.</summary>
    public bool MayWaitForProposer => Route is OperationRoute.Proposer or OperationRoute.OrderedIfHealthy;

    /// <summary>Whether the operation is read-only. A read that extends an expiry is not.</summary>
    public bool IsRead => this is ReadKey { ExtendExpiryToMs: 0 };

    /// <summary>The total size of the values that the operation writes.</summary>
    public virtual int ValuesSizeBytes =>
        this is WriteKey { Value.Length: var sizeBytes, FurtherSiblings: var further }
            ? further.Aggregate(sizeBytes, static (sum, sibling) => sum + sibling.Value.Length)
            : 0;

    /// <summary>The size of the largest value that the operation's patches may compute; 0 if it has none.</summary>
    internal virtual int MaxPatchedSizeBytes => (this as WriteKey)?.Patch?.MaxResultSizeBytes ?? 0;

    /// <summary>Whether the client's response can contain stored values. A put without a condition never returns any.</summary>
    internal virtual bool MayReturnValues => this is not WriteKey { Value: not null, Patch: null, Expected.IsAlwaysMet: true };

    /// <summary>The kind of operation.</summary>
    public Verb Verb => this switch
    {
        WriteKey { Value: null } => Verb.Delete,
        WriteKey { Patch: not null } => Verb.Patch,
        WriteKey { Expected.Requirement: ValueRequirement.Absent } => Verb.Create,
        WriteKey => Verb.Put,
        ReadKey or TransactionStep => Verb.Get,
    };
}

/// <summary>Reads a key's values.</summary>
/// <param name="Quorum">How many replicas must respond; see <see cref="KeyOperation"/>.</param>
public sealed record ReadKey(Key Key, int? Quorum) : KeyOperation(Key, Quorum)
{
    /// <summary>
    /// Extends the expiry of the values to at least this time, in milliseconds since 1970; 0 for no renewal. Values without an expiry are
    /// unaffected.
    /// </summary>
    public long ExtendExpiryToMs { get; init; }

    /// <summary>
    /// The condition that the key must meet for this read to extend the key's TTL. Only a linearizable read may have such a condition.
    /// </summary>
    public Condition RenewalCondition { get; init; } = Condition.None;

    /// <summary>Whether a quorum read waits for slow replicas instead of asking fallback nodes. Not sent between nodes.</summary>
    internal bool UsesOnlyReplicas { get; init; }
}

/// <summary>Replaces or deletes the values that the client has seen.</summary>
/// <param name="Quorum">How many replicas must respond; see <see cref="KeyOperation"/>.</param>
/// <param name="Value">The value, or the document of a patch, as JSON text in UTF-8; null to delete.</param>
/// <param name="Seen">The client's causal context; null to use the context of the read that checks the condition.</param>
/// <param name="Expected">
/// The condition that the key must meet. The check is atomic only for linearizable writes: two concurrent quorum writes on different
/// coordinators may both pass it.
/// </param>
public sealed record WriteKey(Key Key, int? Quorum, ReadOnlyMemory<byte>? Value, VersionVector? Seen, Condition Expected)
    : KeyOperation(Key, Quorum)
{
    /// <summary>Makes a linearizable write idempotent: a retry gets the outcome of the first attempt.</summary>
    public RequestIdentity IdempotencyIdentity { get; init; }

    /// <summary>When the value expires, in milliseconds since 1970; 0 for never.</summary>
    public long ExpiresAtMs { get; init; }

    /// <summary>Whether the new value inherits the expiry of the values that it replaces. A put then needs an old value.</summary>
    public bool KeepsExpiry { get; init; }

    /// <summary>The values that a linearizable write stores in addition to <see cref="Value"/>, as its siblings.</summary>
    public ImmutableArray<FurtherSibling> FurtherSiblings { get; init; } = [];

    /// <summary>Computes the value of a linearizable write from the current one; null for any other write.</summary>
    public Patch? Patch { get; init; }

    /// <summary>Orders a linearizable write among others of its batch; null if it is sent alone.</summary>
    internal WriteLink? Link { get; init; }

    /// <summary>Writes the key's first value.</summary>
    public static WriteKey Create(Key key, int? quorum, ReadOnlyMemory<byte> value) =>
        new(key, quorum, value, Seen: null, Condition.NoValue);

    /// <summary>
    /// Creates an unconditional write that replaces the values that the client has seen, as identified by its causal context.
    /// </summary>
    public static WriteKey Put(Key key, int? quorum, ReadOnlyMemory<byte> value, VersionVector seen) =>
        new(key, quorum, value, seen, Condition.None);

    /// <summary>Deletes the values in the client's causal context or, without one, all current values.</summary>
    public static WriteKey Delete(Key key, int? quorum, VersionVector? seen) => new(key, quorum, Value: null, seen, Condition.AnyValue);

    /// <summary>Creates a linearizable write, which replaces or deletes all of the key's values if the condition is met.</summary>
    public static WriteKey Linearizable(Key key, int? quorum, ReadOnlyMemory<byte>? value, Condition expected) =>
        new(key, quorum, value, Seen: null, expected) { IsLinearizable = true };

    /// <summary>Makes this write a patch that keeps the key's expiry.</summary>
    public WriteKey WithPatch(Patch patch) => this with { IsLinearizable = true, Value = patch.Json, Patch = patch, KeepsExpiry = true };

    /// <summary>Returns the operation that has the same effect in a transaction, apart from <see cref="FurtherSiblings"/>.</summary>
    public TransactionOperation ToTransactionOperation()
    {
        var verb = Verb switch
        {
            Verb.Delete => TransactionVerb.Delete,
            Verb.Patch => TransactionVerb.Patch,
            _ => TransactionVerb.Put,
        };
        return new(Key, verb, Expected) { Value = Value ?? default, Patch = Patch, ExpiresAtMs = ExpiresAtMs, KeepsExpiry = KeepsExpiry };
    }
}

/// <summary>One of the additional values of a write that stores several siblings.</summary>
/// <param name="Value">JSON text in UTF-8.</param>
/// <param name="ExpiresAtMs">When the value expires, in milliseconds since 1970; 0 for never.</param>
public readonly record struct FurtherSibling(ReadOnlyMemory<byte> Value, long ExpiresAtMs);

/// <summary>The ways in which the cluster executes an operation.</summary>
public enum OperationRoute
{
    /// <summary>The node that receives the read asks a quorum.</summary>
    QuorumRead,

    /// <summary>Any replica coordinates the write.</summary>
    QuorumWrite,

    /// <summary>A quorum put that keeps the expiry must not run twice, and so goes to the proposer's node without hedging.</summary>
    QuorumWriteAtProposer,

    /// <summary>A renewal, or a delete without a clock: an <see cref="OrderedWrite"/> while a majority is healthy.</summary>
    OrderedIfHealthy,

    /// <summary>The key's proposer executes the write, but the client expects the statuses and quorums of a quorum write.</summary>
    OrderedWrite,

    /// <summary>The key's proposer executes the operation, which the client has requested as linearizable.</summary>
    Proposer,
}

/// <summary>The kinds of operation. The numbers are sent between nodes and must not change.</summary>
public enum Verb
{
    /// <summary>A read.</summary>
    Get = 1,

    /// <summary>A write that creates a key, and requires that the key has no value yet.</summary>
    Create = 2,

    /// <summary>A write of a value that, unlike <see cref="Create"/>, may replace existing values.</summary>
    Put = 3,

    /// <summary>A delete.</summary>
    Delete = 4,

    /// <summary>A write that computes its value from the current one.</summary>
    Patch = 5,
}
