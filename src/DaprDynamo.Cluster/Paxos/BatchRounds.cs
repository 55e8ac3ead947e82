using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>Builds the requests of a batch's current attempt, and chooses the acceptors that receive each.</summary>
internal readonly struct BatchRounds(IProposerHost host, ProposalBatch batch)
{
    private Key Key => batch.Context.Key;

    /// <summary>Reads from a majority.</summary>
    /// <param name="basis">If given, only the replicas that store a write or delete beyond it send their record.</param>
    internal ReadRound Read(ProposalBasis? basis = null)
    {
        var request = new PrepareRequest(Key, Ballot.None)
        {
            RequestIds = batch.Receipts.RequestIdsToLookUp,
            ProposerRecordSummary = basis,
        };
        var order = host.OrderForRead(batch.AcceptorIds);
        var round = new ReadRound(host, batch.Context, request, CollectionsMarshal.AsSpan(order)) { IsReadOnly = true };
        batch.OnRecordsRequested(round);
        return round;
    }

    /// <summary>Sends the record to the replicas that, in the latest read, returned a different one or did not respond.</summary>
    internal MergeRound WriteBack()
    {
        var round = CreateMerge(batch.Record, batch.AcceptorIds.AsSpan());
        foreach (var nodeId in batch.AcceptorIds)
        {
            if (batch.Record.Equals((batch.Attempt.Read?.ResponseOf(nodeId) as AcceptorResponse)?.Versions))
            {
                round.Add(nodeId, ReplicaMerged.Instance);
            }
        }

        return SendToAll(round);
    }

    internal MergeRound WriteLocally(DottedVersionVectorSet record) => SendToAll(CreateMerge(record, [host.Node.SelfId]));

    internal PrepareRound Prepare(BallotChoice choice)
    {
        // The proposer needs its own promise, however slow its disk is.
        var order = host.OrderForRead(batch.AcceptorIds);
        order.Remove(host.Node.SelfId);
        order.Insert(0, host.Node.SelfId);
        var request = new PrepareRequest(Key, choice.Ballot) { RequestIds = batch.Receipts.RequestIdsToLookUp };
        var round = new PrepareRound(host, batch.Context, request, CollectionsMarshal.AsSpan(order))
        {
            IsReadOnly = choice.Origin == BallotOrigin.Reused,
            IsRecovering = choice.IsRecovering,
        };
        batch.OnRecordsRequested(round);
        return round.IsRecovering ? SendToAll(round) : round;
    }

    /// <param name="basis">Null for a recovery.</param>
    /// <param name="predecessor">See <see cref="AcceptRequest.Predecessor"/>; null for none.</param>
    internal AcceptRound Accept(Proposal proposal, ProposalBasis? basis, Proposal? predecessor)
    {
        // The proposer's peers are a majority only in one set of at least three replicas. A recovery leaves the earlier votes in place.
        var peerCount = basis is not null && batch.View.WriteGroupsOf(Key) is [{ Length: >= 3 } replicaIds] ? replicaIds.Length - 1 : 0;
        var request = new AcceptRequest(Key, proposal, basis, ReceiverClockReading: default)
        {
            PeerCount = peerCount,
            Predecessor = predecessor?.Id ?? ProposalId.None,
        };
        return SendToAll(new AcceptRound(host, batch.Context, request, batch.AcceptorIds.AsSpan()));
    }

    internal DirectWriteRound WriteDirectly(DottedVersionVectorSet record) =>
        SendToAll(new DirectWriteRound(host, batch.Context, new(Key, record, ReceiverClockReading: default), batch.AcceptorIds.AsSpan()));

    private static TRound SendToAll<TRound>(TRound round)
        where TRound : AcceptorRound
    {
        round.SendToAll();
        return round;
    }

    private MergeRound CreateMerge(DottedVersionVectorSet record, ReadOnlySpan<string> nodeIds) =>
        new(host, batch.Context, new MergeReplica(Key, record, MergeCause.Write, default), nodeIds);
}
