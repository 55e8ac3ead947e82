using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// What this node knows as the proposer of one key. Only the worker of the key's <see cref="ProposalQueue"/> uses it.
/// <para>
/// Invariants. <see cref="Leadership"/> exists only while a majority of the current ring has promised its ballot, as far as this node
/// knows, and the local record contains every proposal that was committed before or with that ballot; so the next proposal can start from
/// the local record. <see cref="MayHaveProposalInProgress"/> is true from sending or discovering a proposal until a proposal is
/// committed on a majority; meanwhile no operation may be answered from a read, because the unfinished proposal could still be chosen.
/// Losing this object is always safe: the next operation runs phase 1, and dots derive from the ballot, which is durable.
/// </para>
/// </summary>
internal sealed class ProposerState
{
    /// <summary>The prepared ballot; null if the next proposal must run phase 1.</summary>
    internal Leadership? Leadership { get; private set; }

    internal bool MayHaveProposalInProgress { get; private set; }

    /// <summary>The highest ballot number in any rejection so far.</summary>
    internal ulong HighestRivalNumber { get; private set; }

    /// <summary>Promises hold only for the ring whose replicas gave them.</summary>
    internal void OnRingSeen(ulong ringEpoch)
    {
        if (Leadership?.RingEpoch != ringEpoch)
        {
            Resign();
        }
    }

    internal void OnProposalDiscovered() => MayHaveProposalInProgress = true;

    internal void OnRivalSeen(Ballot rival) => HighestRivalNumber = Math.Max(HighestRivalNumber, rival.Number);

    internal void OnPrepared(Leadership leadership) => Leadership = leadership;

    /// <summary>A majority has no receipt of the key, so this node lacks none either.</summary>
    internal void OnNoReceiptsFound() => Leadership = Leadership is null ? null : Leadership with { MayLackReceipts = false };

    /// <summary>Marks dots as used before any operation records them, even if they are never proposed or chosen.</summary>
    /// <param name="lastCounter">The highest counter of the dots; 0 if there are none.</param>
    internal void OnDotsAssigned(ulong lastCounter) =>
        Leadership = Leadership! with { LastCounter = Math.Max(Leadership.LastCounter, lastCounter) };

    /// <summary>Takes the next proposal id.</summary>
    internal ProposalId OnProposing()
    {
        var leadership = Leadership ?? throw new InvalidOperationException("A proposal needs a prepared ballot.");
        Leadership = leadership with { LastId = leadership.LastId.Next };
        MayHaveProposalInProgress = true;
        return Leadership.LastId;
    }

    /// <summary>A majority has committed the latest proposal, and with it the inherited receipts.</summary>
    /// <param name="isCommittedLocally">Whether this node is among the replicas that have committed it.</param>
    internal void OnCommitted(bool isCommittedLocally)
    {
        MayHaveProposalInProgress = false;
        Leadership = isCommittedLocally ? Leadership! with { InheritedReceipts = [] } : null;
    }

    internal void Resign() => Leadership = null;
}
