using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The reads of one attempt to execute a <see cref="ProposalBatch"/>. The next attempt replaces it whole, because replicas reject
/// proposals that are based on old data.
/// </summary>
/// <param name="Predecessor">See <see cref="AcceptRequest.Predecessor"/>; null for none.</param>
internal readonly record struct BatchAttempt(RoundContext Context, Proposal? Predecessor)
{
    /// <summary>The key's state in this node's store; null until the attempt has read it.</summary>
    internal LocalCopy? Local { get; init; }

    /// <summary>The key's record, merged from all replicas that were read.</summary>
    internal DottedVersionVectorSet Record { get; init; } = DottedVersionVectorSet.Empty;

    /// <summary>Whether <see cref="Record"/> includes the records of a majority.</summary>
    internal bool HasReadFromMajority { get; init; }

    /// <summary>
    /// Whether a majority has confirmed that <see cref="Record"/> lacks no write or delete, although it may lack a renewal.
    /// </summary>
    internal bool IsBasisConfirmed { get; init; }

    /// <summary>The latest read without a ballot, or its write-back; null if there is none, or a vote has followed it.</summary>
    internal AcceptorRound? Read { get; init; }

    /// <summary>A digest of the promises that a majority has reported; null if none has.</summary>
    internal ulong? PromiseDigest { get; init; }
}
