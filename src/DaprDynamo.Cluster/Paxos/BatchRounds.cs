using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>Builds the requests of a batch's current attempt, and chooses the acceptors that receive each.</summary>
internal readonly struct BatchRounds(IProposerHost host, ProposalBatch batch)
{
    private Key Key => batch.Context.Key;

    /// <summary>Reads from a majority without a ballot, which persists no promise and preempts no proposer.</summary>
    /// <param name="basis">If given, only the replicas that store a write or delete beyond it send their record.</param>
    internal AcceptorRound Read(ProposalBasis? basis = null)
    {
        var request = new PrepareRequest(Key, Ballot.None)
        {
            RequestIds = batch.Receipts.RequestIdsToLookUp,
            ProposerRecordSummary = basis,
        };
        var order = host.OrderForRead(batch.AcceptorIds);
        return new(host, batch.Context, PaxosPhase.Read, request, CollectionsMarshal.AsSpan(order)) { IsReadOnly = true };
    }

    /// <summary>Sends the record to the replicas that, in the latest read, returned a different one or did not respond.</summary>
    internal AcceptorRound WriteBack()
    {
        var round = CreateMerge(batch.Record, batch.AcceptorIds.AsSpan());
        foreach (var nodeId in batch.AcceptorIds)
        {
            if (batch.Record.Equals((batch.Read!.ResponseOf(nodeId) as AcceptorResponse)?.Versions))
            {
                round.Add(nodeId, ReplicaMerged.Instance);
            }
        }

        return round.SendToAll();
    }

    internal AcceptorRound WriteLocally(DottedVersionVectorSet record) => CreateMerge(record, [host.Node.SelfId]).SendToAll();

    internal AcceptorRound Prepare(BallotChoice choice)
    {
        // The proposer needs its own promise, however slow its disk is.
        var order = host.OrderForRead(batch.AcceptorIds);
        order.Remove(host.Node.SelfId);
        order.Insert(0, host.Node.SelfId);
        var request = new PrepareRequest(Key, choice.Ballot) { RequestIds = batch.Receipts.RequestIdsToLookUp };
        return new(host, batch.Context, PaxosPhase.Prepare, request, CollectionsMarshal.AsSpan(order))
        {
            IsReadOnly = choice.Origin == BallotOrigin.Reused,
        };
    }

    /// <param name="basis">Null for a recovery.</param>
    /// <param name="predecessor">See <see cref="AcceptRequest.Predecessor"/>; null for none.</param>
    internal AcceptorRound Accept(Proposal proposal, ProposalBasis? basis, Proposal? predecessor)
    {
        // The proposer's peers are a majority only in one set of at least three replicas. A recovery leaves the earlier votes in place.
        var peerCount = basis is not null && batch.View.WriteGroupsOf(Key) is [{ Length: >= 3 } replicaIds] ? replicaIds.Length - 1 : 0;
        var request = new AcceptRequest(Key, proposal, basis, ReceiverClockReading: default)
        {
            PeerCount = peerCount,
            Predecessor = predecessor?.Id ?? ProposalId.None,
        };
        return new AcceptorRound(host, batch.Context, PaxosPhase.Accept, request, batch.AcceptorIds.AsSpan()).SendToAll();
    }

    private AcceptorRound CreateMerge(DottedVersionVectorSet record, ReadOnlySpan<string> nodeIds) =>
        new(host, batch.Context, PaxosPhase.WriteBack, new MergeReplica(Key, record, MergeCause.Write, default), nodeIds);
}
