using System.Collections.Immutable;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Quorum;

/// <summary>One member's response to a read.</summary>
/// <param name="NodeId">The ID of the responding member.</param>
/// <param name="Versions">The member's record of the key; empty if it has none.</param>
/// <param name="IsReplica">True for one of the key's replicas in the ring that serves reads; otherwise false.</param>
public readonly record struct MemberVersions(string NodeId, DottedVersionVectorSet Versions, bool IsReplica)
{
    /// <summary>Whether the member holds an accepted but uncommitted Paxos proposal for the key.</summary>
    public bool HasPendingProposal { get; init; }
}

/// <summary>
/// The immutable state of a quorum read: the responses so far, their merged record, and the replicas that need read repair. It only makes
/// decisions; the caller sends the requests.
/// </summary>
public sealed record ReadProgress
{
    private ReadProgress(int candidates, int needed)
    {
        QueryableNodeCount = candidates;
        RequiredResponses = needed;
    }

    /// <summary>
    /// The number of members that this read may query: the key's replicas, plus the fallback members added in place of failed replicas.
    /// </summary>
    public int QueryableNodeCount { get; private init; }

    /// <summary>The number of responses that the read needs.</summary>
    public int RequiredResponses { get; }

    /// <summary>The further replica sets in which the read needs responses while its key moves; normally none.</summary>
    public ImmutableArray<ReplicaQuorum> OtherQuorums { get; private init; } = [];

    /// <summary>The responses, in order of arrival.</summary>
    public ImmutableArray<MemberVersions> Responses { get; private init; } = [];

    /// <summary>The IDs of the members that rejected the request or were unreachable.</summary>
    public ImmutableArray<string> FailedNodeIds { get; private init; } = [];

    /// <summary>The record that results from merging all responses so far. The read returns it to the client.</summary>
    public DottedVersionVectorSet MergedRecord { get; private init; } = DottedVersionVectorSet.Empty;

    /// <summary>Whether the quorum is reached, still possible, or impossible.</summary>
    public QuorumVerdict Verdict
    {
        get
        {
            if (Responses.Length >= RequiredResponses && IsConclusive && (OtherQuorums.IsEmpty || HasJointQuorum()))
            {
                return QuorumVerdict.Reached;
            }

            var haveAllFinished = Responses.Length + FailedNodeIds.Length >= QueryableNodeCount;
            var haveTooManyFailed = QueryableNodeCount - FailedNodeIds.Length < RequiredResponses;
            return haveAllFinished || haveTooManyFailed ? QuorumVerdict.OutOfReach : QuorumVerdict.Waiting;
        }
    }

    /// <summary>
    /// Whether the responses so far are enough to give the client a result. A value from any member is enough, but "not found" requires a
    /// response from one of the key's replicas. A fallback's empty record proves nothing: the fallback may have missed earlier writes, or
    /// may hold a delete but not a concurrent write.
    /// </summary>
    public bool IsConclusive => MergedRecord.IsLive || Responses.Any(static response => response.IsReplica);

    /// <summary>Whether any replica needs read repair.</summary>
    public bool HasStaleReplicas
    {
        get
        {
            foreach (var response in Responses)
            {
                if (IsStale(response))
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>The IDs of the replicas whose response differs from the merged record, and which therefore need read repair.</summary>
    public IEnumerable<string> StaleReplicaIds => Responses.Where(IsStale).Select(response => response.NodeId);

    /// <summary>Decides what the read must do about uncommitted proposals.</summary>
    /// <param name="majority">The size of a majority of the key's replicas.</param>
    public PendingWrite FindPendingWrite(int majority)
    {
        // The write may have been acknowledged in any of the replica sets, so the one that demands most decides.
        var pending = FindPendingWriteIn(replicaIds: default, majority);
        foreach (var other in OtherQuorums)
        {
            pending = (PendingWrite)Math.Max((int)pending, (int)FindPendingWriteIn(other.ReplicaIds, majority));
        }

        return pending;
    }

    /// <summary>Creates the state of a read that has no responses yet.</summary>
    /// <exception cref="ArgumentOutOfRangeException">An argument is less than 1.</exception>
    public static ReadProgress Start(int candidates, int needed)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(candidates, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(needed, 1);
        return new(candidates, needed);
    }

    /// <summary>Adds a fallback as a candidate, to replace a replica that failed.</summary>
    public ReadProgress WithFallbackCandidateAdded() => this with { QueryableNodeCount = QueryableNodeCount + 1 };

    /// <summary>Makes the read need a quorum of further replica sets too. Such a read cannot use fallbacks.</summary>
    /// <param name="addedCandidateCount">The number of members of those sets that are not candidates yet.</param>
    public ReadProgress WithOtherQuorums(ImmutableArray<ReplicaQuorum> quorums, int addedCandidateCount) =>
        this with { OtherQuorums = quorums, QueryableNodeCount = QueryableNodeCount + addedCandidateCount };

    /// <summary>Records a member's response. A second response from the same member is ignored.</summary>
    public ReadProgress WithResponse(MemberVersions response)
    {
        ArgumentNullException.ThrowIfNull(response.Versions);
        return HasResponded(response.NodeId) ? this : this with
        {
            Responses = Responses.Add(response),
            FailedNodeIds = FailedNodeIds.Remove(response.NodeId),
            MergedRecord = MergedRecord.Merge(response.Versions),
        };
    }

    /// <summary>Merges the result of an earlier read of the same operation.</summary>
    public ReadProgress WithEarlierRead(DottedVersionVectorSet earlier) => this with { MergedRecord = MergedRecord.Merge(earlier) };

    /// <summary>Records a member's failure. It is ignored if the member has already responded.</summary>
    public ReadProgress WithFailure(string nodeId) =>
        FailedNodeIds.Contains(nodeId) || HasResponded(nodeId) ? this : this with { FailedNodeIds = FailedNodeIds.Add(nodeId) };

    private bool HasJointQuorum() => Responses.Count(static response => response.IsReplica) >= RequiredResponses
        && OtherQuorums.All(other => other.ReplicaIds.Count(HasResponded) >= other.RequiredResponses);

    /// <param name="replicaIds">The replica set; the default for the one that serves reads.</param>
    private PendingWrite FindPendingWriteIn(ImmutableArray<string> replicaIds, int majority)
    {
        var replicaCount = 0;
        var pendingCount = 0;
        foreach (var response in Responses)
        {
            var isInSet = replicaIds.IsDefault ? response.IsReplica : replicaIds.Contains(response.NodeId);
            replicaCount += isInSet ? 1 : 0;
            pendingCount += isInSet && response.HasPendingProposal ? 1 : 0;
        }

        return pendingCount switch
        {
            0 => PendingWrite.None,
            _ when pendingCount < replicaCount => PendingWrite.ReadAgain,
            _ => pendingCount < majority ? PendingWrite.TryToResolve : PendingWrite.MustResolve,
        };
    }

    private bool IsStale(MemberVersions response) => response.IsReplica && !response.Versions.Equals(MergedRecord);

    private bool HasResponded(string nodeId)
    {
        foreach (var response in Responses)
        {
            if (response.NodeId == nodeId)
            {
                return true;
            }
        }

        return false;
    }
}
