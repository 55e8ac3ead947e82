using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>Operations that take effect together or not at all.</summary>
/// <param name="Operations">At least one operation. Gets cannot be mixed with writes.</param>
public sealed record Transaction(ImmutableArray<TransactionOperation> Operations)
{
    /// <summary>A larger transaction takes no turn, because others can use most of its keys for much of its time.</summary>
    private const int MaxKeysForTurn = 32;

    /// <summary>Makes a retry get the outcome of the first request.</summary>
    public RequestIdentity IdempotencyIdentity { get; init; }

    /// <summary>How many replicas must store each write; null for the cluster's default. A majority always does.</summary>
    public int? Quorum { get; init; }

    /// <inheritdoc cref="KeyOperation.NotAfterMs"/>
    public long NotAfterMs { get; init; }

    /// <summary>When the transaction stops waiting for its turn, if that is earlier than its deadline requires.</summary>
    public Deadline TurnDeadline { get; init; } = Deadline.Never;

    /// <summary>The limit of the values that the gets return. Beyond it, the status is <see cref="OperationStatus.LeftOut"/>.</summary>
    public long MaxReadSizeBytes { get; init; } = long.MaxValue;

    /// <summary>Returns whether a node queues such a transaction behind its earlier ones on the same keys.</summary>
    public static bool TakesTurns(bool hasWrites, int keyCount) => hasWrites && keyCount is > 1 and <= MaxKeysForTurn;
}

/// <summary>The result of a <see cref="Transaction"/>.</summary>
/// <param name="Outcome">
/// Like the result of a conditional write. Success is <see cref="OperationStatus.Written"/>, or <see cref="OperationStatus.Found"/> if the
/// transaction has no writes.
/// </param>
public sealed record TransactionResult(OperationResult Outcome)
{
    /// <summary>Whether all operations took effect.</summary>
    public bool IsSuccess => Outcome.Status is OperationStatus.Written or OperationStatus.Found;

    /// <summary>The position, from 1, of an operation whose condition or patch has failed; 0 for none.</summary>
    public int RejectedNumber { get; init; }

    /// <summary>The key whose other transactions have caused the status <see cref="OperationStatus.Overloaded"/>; otherwise null.</summary>
    public Key? BusyKey { get; init; }

    /// <summary>
    /// The record of each key that was read, and the version of each key that was put, without its value. After a retry, a version is empty
    /// if its receipt has expired.
    /// </summary>
    public ImmutableDictionary<Key, DottedVersionVectorSet> Records { get; init; } = [];

    /// <summary>The outcome of each key's patches. After a retry, it is missing if its receipt has expired.</summary>
    public ImmutableDictionary<Key, PatchOutcome> Patches { get; init; } = [];
}
