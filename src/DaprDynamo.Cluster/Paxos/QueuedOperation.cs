using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>A linearizable operation in its key's queue. It completes once: with its result, or at its deadline.</summary>
/// <param name="isRecovery">Whether it only exists to complete an in-progress proposal, so that no client waits for it.</param>
internal sealed class QueuedOperation(RunningOperation operation, bool isRecovery = false)
{
    private readonly TaskCompletionSource<OperationResult> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private readonly List<ProposedWrite> _proposedWrites = [];
    private bool _wasProposed;

    internal RunningOperation Operation => operation;

    internal bool IsProposalRecovery => isRecovery;

    /// <summary>The write; null for a read.</summary>
    internal WriteKey? Write => operation.Operation as WriteKey;

    /// <summary>The step of a transaction; null for a read or a write.</summary>
    internal TransactionStep? Step => operation.Operation as TransactionStep;

    internal ImmutableArray<ulong> ReceiptLookupIds => (Write?.IdempotencyIdentity ?? Step?.Identity)?.ReceiptLookupIds ?? [];

    /// <summary>Whether the operation runs without reserved memory, because those that hold the memory may be waiting for it.</summary>
    internal bool IgnoresRecordSize => isRecovery || operation.Operation is TransactionStep { IsExemptFromMemoryLimit: true };

    internal bool HasCondition => !(Write?.Expected ?? ((ReadKey)operation.Operation).RenewalCondition).IsAlwaysMet;

    /// <summary>
    /// The dot (unique write ID) and expiry that each Paxos attempt assigned to this write. At most one of these attempts is ever chosen.
    /// </summary>
    internal IReadOnlyList<ProposedWrite> ProposedWrites => _proposedWrites;

    /// <summary>
    /// Whether the operation was part of a Paxos proposal that may have been sent, so that it may take effect even if it is reported as
    /// failed.
    /// </summary>
    internal bool WasProposed => _wasProposed;

    /// <summary>The stored record against which the latest proposal rejected this write; null if there is none.</summary>
    internal DottedVersionVectorSet? RejectedAgainst { get; set; }

    /// <summary>When the operation will have been parked for so long that its coordinator may have failed; null if it was not.</summary>
    internal Deadline? InquiryDueAt { get; set; }

    internal Task<OperationResult> Result => _result.Task;

    internal bool IsCompleted => _result.Task.IsCompleted;

    /// <summary>Records that a proposal with this operation is about to be sent. From now on, a failure means an unknown outcome.</summary>
    /// <param name="write">The proposed write; null if the operation only extends a TTL.</param>
    /// <returns>False if the client was already told that the operation failed, in which case it must not be proposed.</returns>
    internal bool TryMarkProposed(ProposedWrite? write)
    {
        lock (_lock)
        {
            if (IsCompleted)
            {
                return false;
            }

            _wasProposed = true;
        }

        if (write is not null)
        {
            _proposedWrites.Add(write.Value);
        }

        return true;
    }

    /// <summary>
    /// Completes the operation with a failure. If it was ever proposed, it may still take effect, so the failure is reported as an
    /// unknown outcome whatever the given status.
    /// </summary>
    internal void Fail(OperationStatus status, string coordinatorId)
    {
        lock (_lock)
        {
            var failure = CreateResult(_wasProposed ? OperationStatus.QuorumNotReached : status, coordinatorId);
            _result.TrySetResult(failure with { HadNoEffect = !_wasProposed });
        }
    }

    /// <summary>Completes the operation with a result that says it had no effect. If it was proposed, its outcome is unknown.</summary>
    internal void Reject(OperationResult rejection)
    {
        lock (_lock)
        {
            _result.TrySetResult(_wasProposed ? CreateResult(OperationStatus.QuorumNotReached, rejection.Coordinator) : rejection);
        }
    }

    internal void Complete(OperationResult result) => _result.TrySetResult(result);

    /// <summary>Creates a result with the given status, and fills in the operation's required quorum and its number of replicas.</summary>
    internal OperationResult CreateResult(OperationStatus status, string coordinatorId) => new(status, coordinatorId)
    {
        RequiredResponses = operation.Operation is ReadKey ? operation.ReadQuorum : operation.WriteQuorum,
        ReplicaCount = operation.PreferenceList.ReplicaIds.Length,
    };
}

/// <summary>The dot and the expiry that one proposal assigned to a write.</summary>
/// <param name="ExpiresAtMs">Its expiry, in milliseconds since 1970; 0 for none.</param>
internal readonly record struct ProposedWrite(Dot Dot, long ExpiresAtMs);
