using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>A read without a ballot, which persists no promise and preempts no proposer.</summary>
internal sealed class ReadRound(IProposerHost host, RoundContext context, PrepareRequest request, ReadOnlySpan<string> acceptorIds)
    : AcceptorRound(host, context, PaxosPhase.Read, request, acceptorIds)
{
    /// <inheritdoc cref="PrepareRequest.ProposerRecordSummary"/>
    internal ProposalBasis? Basis { get; } = request.ProposerRecordSummary;
}

/// <summary>Copies a record to replicas outside of Paxos. It holds only writes that some replica has already stored.</summary>
internal sealed class MergeRound(IProposerHost host, RoundContext context, MergeReplica request, ReadOnlySpan<string> acceptorIds)
    : AcceptorRound(host, context, PaxosPhase.WriteBack, request, acceptorIds);

/// <summary>Paxos phase 1.</summary>
internal sealed class PrepareRound(IProposerHost host, RoundContext context, PrepareRequest request, ReadOnlySpan<string> acceptorIds)
    : AcceptorRound(host, context, PaxosPhase.Prepare, request, acceptorIds)
{
    internal Ballot Ballot { get; } = request.Ballot;

    /// <summary>Whether the proposer expects an unfinished proposal, and so asks all acceptors.</summary>
    internal bool IsRecovering { get; init; }
}

/// <summary>Paxos phase 2.</summary>
internal sealed class AcceptRound(IProposerHost host, RoundContext context, AcceptRequest request, ReadOnlySpan<string> acceptorIds)
    : AcceptorRound(host, context, PaxosPhase.Accept, request, acceptorIds)
{
    internal Proposal Proposal { get; } = request.Proposal;
}

/// <summary>Moves a chosen proposal from the replicas' registers into their records.</summary>
internal sealed class CommitRound(IProposerHost host, RoundContext context, CommitRequest request, ReadOnlySpan<string> acceptorIds)
    : AcceptorRound(host, context, PaxosPhase.Commit, request, acceptorIds)
{
    internal Proposal Proposal { get; } = request.Proposal;
}

/// <summary>Stores a record on the replicas without a proposal; see <see cref="DirectWriteRequest"/>.</summary>
internal sealed class DirectWriteRound(
    IProposerHost host, RoundContext context, DirectWriteRequest request, ReadOnlySpan<string> acceptorIds)
    : AcceptorRound(host, context, PaxosPhase.Commit, request, acceptorIds);
