using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Replication;

/// <summary>
/// Rebuilds this node's corrupt Paxos acceptor state for a key (its register) from the registers of all other replicas. Until then this
/// node does not vote on the key, because it may have accepted a proposal that only one other replica also holds. A proposer may still be
/// counting this node's lost vote, so the other replicas first promise a higher ballot, which makes them reject all current proposers.
/// Their registers and records then contain every proposal that can have been chosen.
/// <para>
/// If a majority of the registers is corrupt, a chosen but uncommitted proposal may be permanently lost. The register is then rebuilt from
/// the intact ones, and an error is logged for the operator. An acknowledged write is either committed, or in every register. So the repair
/// keeps a surviving proposal unless the records prove it outdated, although it cannot tell whether that proposal was chosen.
/// </para>
/// </summary>
internal sealed class RegisterRepair(
    NodeContext node, RegisterStore registers, KeyStateMerger merger, ReplicaClient replicas, FailureDetector detector)
{
    /// <summary>
    /// How many ballot numbers a repair skips if a key's Paxos state is corrupt on a majority of its replicas. The latest ballot may then
    /// be lost, and new ballots must exceed it, so that no ballot is reused.
    /// </summary>
    private const ulong BallotsSkippedIfMajorityCorrupt = 1_000_000;

    /// <summary>Repairs this node's Paxos state of a key from the other replicas, if that state is corrupt.</summary>
    /// <returns>False if it is still corrupt, because another replica did not respond.</returns>
    internal async Task<bool> TryRepairAsync(ClusterView view, Key key, Deadline deadline, CancellationToken stopping)
    {
        // Do nothing if the key's Paxos state is intact, or if this node is no longer a replica of the key. A former replica keeps the
        // corrupt state until it drops the partition, so that a member that copies the partition from it learns that data is missing.
        if (await ReadIfIntactAsync(key, stopping) is not null || !view.IsReplica(node.SelfId, key))
        {
            return true;
        }

        var first = await CollectRegistersAsync(view, new(key, Ballot.None), deadline, stopping);
        if (first is null)
        {
            return false;
        }

        var highest = Math.Max(first.MergedRegister.PromisedBallot.Number, registers.HighestDroppedBallotNumber);
        var fence = Ballot.HighestWithNumber(first.IsMajorityCorrupt ? highest + BallotsSkippedIfMajorityCorrupt : highest);
        var readAt = node.Time.GetTimestamp();
        var second = await CollectRegistersAsync(view, new(key, fence), deadline, stopping);
        if (second is null || second.IsMajorityCorrupt != first.IsMajorityCorrupt)
        {
            return false;
        }

        var restored = Register.Empty.Promise(fence)!.Merge(first.MergedRegister).Merge(second.MergedRegister).InvalidateBallots();
        if (first.IsMajorityCorrupt && restored.Accepted?.IsSupersededBy(second.MergedRecord) != false)
        {
            // The lost registers may have proved that a surviving proposal is outdated. An empty commit with the new ballot discards it,
            // also on every replica that merges this state later.
            restored = restored.Commit(new(fence, Step: 0), receipts: []);
        }

        var states = new KeyStates { Records = [new(key, second.MergedRecord)], Registers = [new(key, restored)] };
        var isRepaired = await merger.MergeAsync(view, states, readAt, stopping, replacesCorruptRegisters: true);
        if (isRepaired)
        {
            LogRepair(key, first.IsMajorityCorrupt);
        }

        return isRepaired;
    }

    /// <summary>
    /// Fetches the write of the proposal that this node has committed last, for the repair of a corrupt record. The other replicas may only
    /// have accepted it. If the restored record lacked it, this node's register would keep every proposer from completing it.
    /// </summary>
    /// <returns>The write; empty if the other replicas' records suffice, and null if the repair must be retried.</returns>
    internal async Task<DottedVersionVectorSet?> FetchLastCommitAsync(
        ClusterView view, Key key, IEnumerable<string> replicaIds, Deadline deadline, CancellationToken stopping)
    {
        var committedId = (await ReadIfIntactAsync(key, stopping))?.LastCommittedProposalId ?? default;
        if (committedId == default)
        {
            return DottedVersionVectorSet.Empty;
        }

        var read = new PrepareRequest(key, Ballot.None);
        var responses = await Task.WhenAll(replicaIds.Select(nodeId => replicas.RequestAsync(view, nodeId, read, deadline, stopping)));
        if (!responses.All(response => response is AcceptorResponse or PeerFailure { IsCorrupt: true }))
        {
            return null;
        }

        var others = responses.OfType<AcceptorResponse>().Select(static response => response.Register).ToList();
        var newest = others.Select(static register => register.Accepted).OfType<Proposal>().MaxBy(static proposal => proposal.Id);
        if (newest is null || newest.Id < committedId || others.Exists(register => register.LastCommittedProposalId >= committedId))
        {
            return DottedVersionVectorSet.Empty;
        }

        // A later proposal may repeat the write, but may not be chosen yet. Wait if the others can complete it without this node. If they
        // cannot, there are only two replicas, and the next proposer is bound to complete it.
        var canOthersComplete = responses.Length >= Majority.Of(responses.Length + 1);
        if (newest.Id > committedId && canOthersComplete)
        {
            return null;
        }

        // A later intent may be aborted. It was proposed only after the other replica had stored the earlier writes.
        return newest.Id > committedId && newest.Role is Intent ? DottedVersionVectorSet.Empty : newest.NewRecord;
    }

    private async Task<Register?> ReadIfIntactAsync(Key key, CancellationToken stopping)
    {
        try
        {
            return await registers.ReadAsync(key, stopping);
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            return null;
        }
    }

    /// <summary>Sends a Paxos prepare request to the key's other replicas, and merges the Paxos states that they return.</summary>
    /// <returns>The merged state. Null if any of those replicas neither returns its complete state nor reports that its state is
    /// corrupt.</returns>
    private async Task<CollectedRegisters?> CollectRegistersAsync(
        ClusterView view, PrepareRequest request, Deadline deadline, CancellationToken stopping)
    {
        var others = RingChangeBarrier.MembersThatMustConfirm(view)
            .Where(nodeId => nodeId != node.SelfId && view.IsReplica(nodeId, request.Key)).ToList();
        if (view.ReadPlacement.Members.IsEmpty || others.Exists(detector.IsSuspect))
        {
            return null;
        }

        var responses = await Task.WhenAll(others.Select(nodeId => replicas.RequestAsync(view, nodeId, request, deadline, stopping)));
        var partition = view.Settings.Space.PartitionOf(request.Key);
        var joined = Register.Empty;
        var record = DottedVersionVectorSet.Empty;
        var corrupt = new HashSet<string>(StringComparer.Ordinal) { node.SelfId };
        foreach (var (nodeId, response) in others.Zip(responses))
        {
            switch (response)
            {
                // Use a peer's Paxos state for the key if the peer has fully copied the partition, or is a new owner that is still copying
                // it. The latter is safe, because this repair also asks the old owners from which that peer copies.
                case AcceptorResponse { IsGranted: true } grant when grant.HasCompletePartitionCopy
                    || view.Ring.IsBeingAcquiredBy(nodeId, partition):
                    joined = joined.Merge(grant.Register);
                    record = record.Merge(grant.Versions);
                    break;
                case PeerFailure { IsRegisterCorrupt: true }:
                    corrupt.Add(nodeId);
                    break;
                default:
                    return null;
            }
        }

        return new(joined, record, view.WriteGroupsOf(request.Key).Any(group => Majority.IsReachedBy([group], corrupt.Contains)));
    }

    private void LogRepair(Key key, bool isMajorityCorrupt)
    {
        if (!isMajorityCorrupt)
        {
            node.Logger.LogWarning(
                "The Paxos state (metadata for conditional writes) of key {KeyHash} was corrupt on the disk of {NodeId}, "
                + "and was restored from the other replicas",
                key.HashText,
                node.SelfId);
            return;
        }

        // Log the key URL-escaped, because it may contain any character.
        node.Logger.LogError(
            RegisterStore.CreateCorruptException(key),
            "The Paxos state (metadata for conditional writes) of key {Key} was corrupt on most of its replicas, including {NodeId}, "
            + "and was reset. Acknowledged writes are intact, but a conditional write that was in flight may be lost. "
            + "Check the key's value and the disks of its replicas",
            Uri.EscapeDataString(key.ToString()),
            node.SelfId);
    }

    private sealed record CollectedRegisters(Register MergedRegister, DottedVersionVectorSet MergedRecord, bool IsMajorityCorrupt);
}
