using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Replication;

/// <summary>
/// Delivers hints to their owners once those are reachable again (Dynamo, section 4.6). Delivery is oldest first and throttled, so that a
/// node that has just returned can still serve clients.
/// <para>
/// A hint that exceeds its maximum age goes to the key's other replicas instead, and the owner catches up by anti-entropy. It must reach
/// all of them that are not down, and at least a write quorum: the hint may be one of the W acknowledged copies, and any single recipient
/// may already hold another of them.
/// </para>
/// </summary>
internal sealed class HintedHandoff(
    NodeContext node, RingEpochTracker epochs, HintStore hints, ReplicaClient replicas, FailureDetector detector, RingChangeBarrier barrier)
{
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(5);

    // The number of hints that are delivered concurrently. It is halved after a failed delivery, to relieve overloaded receivers. That
    // matters most for a hint whose owner stays unreachable: it is sent to the key's other replicas instead, and several of them must
    // accept it at the same time.
    private int _concurrency = node.Options.MaxHandoffInFlight;

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        var throttle = new BackgroundThrottle(node.Time);
        while (true)
        {
            try
            {
                foreach (var ownerId in (await hints.CountAsync()).Keys)
                {
                    await DeliverForOwnerAsync(ownerId, throttle, stopping);
                }

                loop.CompletePass();
            }
            catch (StoreException failure)
            {
                loop.FailPass();
                node.Logger.LogWarning(failure, "Failed to read hints; retrying");
            }

            await loop.DelayAsync(TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs), stopping);
        }
    }

    /// <summary>
    /// Returns whether a hint cannot be delivered until a replica returns or is removed, even if its owner responds. A replica set without
    /// the owner, or whose owner is down, must store the hint on a write quorum (see <see cref="CountCopiesWithoutOwner"/>). This does not
    /// apply to the hints of a leaving node.
    /// </summary>
    internal static bool NeedsDownReplica(ClusterView view, string ownerId, Key key, Func<string, bool> isDown) => view.WriteGroupsOf(key)
        .Where(group => !group.Contains(ownerId) || isDown(ownerId))
        .Any(group => group.Count(nodeId => !isDown(nodeId)) < CountCopiesWithoutOwner(view, group, ownerId));

    /// <summary>
    /// Returns the partitions that a node gains from a member that is leaving. Its hints for them cannot wait for an owner that is down,
    /// because the leaving member may hold the write's only other copy.
    /// </summary>
    internal static ImmutableArray<int> PartitionsGainedFromLeaver(ClusterView view, string nodeId) =>
        view.ChangingMembers is [{ State: MemberState.Leaving, IsRemoved: false }] ? view.Ring.ReplicaMoves.PartitionsGainedBy(nodeId) : [];

    private static int CountCopiesWithoutOwner(ClusterView view, ImmutableArray<string> group, string ownerId)
    {
        var maxCopies = group.Contains(ownerId) ? view.Settings.Quorum.Replicas - 1 : group.Length;
        return Math.Max(1, Math.Min(view.Settings.Quorum.WriteQuorum, maxCopies));
    }

    /// <summary>Delivers the hints for one owner, until none is due or a delivery fails.</summary>
    private async Task DeliverForOwnerAsync(string ownerId, BackgroundThrottle throttle, CancellationToken stopping)
    {
        var last = 0L;
        while (true)
        {
            var started = node.Time.GetTimestamp();
            var view = node.Members.Current;
            // Deliver the hints for this owner (the replica that they are meant for) now, whatever their age, if the owner is reachable,
            // the owner has left the cluster, or this node is leaving. In the last two cases, hints that the owner cannot take go to the
            // key's other replicas.
            var areAllDue = !detector.IsSuspect(ownerId) || !view.MemberIds.Contains(ownerId) || IsLeaving(view);
            var urgentPartitions = barrier.IsDown(ownerId) ? PartitionsGainedFromLeaver(view, node.SelfId) : [];
            var isDeliverable = areAllDue || !urgentPartitions.IsEmpty;

            // Read a page of hints. If the replica that they are meant for is unreachable, read only the oldest hint: only hints past the
            // maximum age are processed then, and the oldest reaches that age first.
            var limit = isDeliverable ? node.Options.Capacity.MaxHintsPerPage : 1;
            var page = await hints.ReadPageDroppingCorruptAsync(ownerId, last, limit, stopping);
            if (page.Count == 0)
            {
                return;
            }

            var due = isDeliverable ? page : [.. page.Where(hint => AgeMs(hint) > node.Options.MaxHintAgeMs)];

            // Skip the hints that need a replica that is down. They would hold up later hints, for which a ring change may be waiting.
            var mayBeSkipped = isDeliverable && !IsLeaving(view);
            var sendable = due.Where(hint => !(mayBeSkipped && NeedsDownReplica(view, ownerId, hint.Key, barrier.IsDown)))
                .Where(hint => areAllDue || urgentPartitions.IsEmpty || urgentPartitions.Contains(node.Space.PartitionOf(hint.Key)))
                .ToList();
            if (mayBeSkipped && sendable.Count == 0)
            {
                await throttle.PauseAfterStepAsync(started, stopping);
            }

            foreach (var chunk in sendable.Chunk(_concurrency))
            {
                var delivered = await Task.WhenAll(chunk.Select(hint => DeliverAsync(ownerId, hint, started)));
                await throttle.PauseAfterStepAsync(started, stopping);
                if (!delivered.All(isDelivered => isDelivered))
                {
                    _concurrency = Math.Max(1, _concurrency / 2);

                    // Stop delivering, because the recipient is unreachable or overloaded. The remaining hints wait for the next round.
                    return;
                }

                _concurrency = Math.Min(node.Options.MaxHandoffInFlight, _concurrency + 1);
                started = node.Time.GetTimestamp();
            }

            if (due.Count < page.Count)
            {
                return;
            }

            last = page[^1].Sequence;
        }
    }

    private async Task<bool> DeliverAsync(string ownerId, Hint hint, long readStartedAt)
    {
        // Register the delivery as an in-flight request of the current ring view. A ring change then waits for it before copying, so a node
        // that copies from the hint's owner also gets the hint's write.
        using var viewLease = epochs.AcquireViewLease();
        var isDelivered = false;
        var toOwner = false;
        foreach (var group in GetRecipientReplicaSets(viewLease.View, hint))
        {
            toOwner = group.Contains(ownerId) && !detector.IsSuspect(ownerId);
            isDelivered = toOwner
                ? await SendAsync(viewLease.View, ownerId, hint, readStartedAt)
                : await DeliverToOtherReplicasAsync(viewLease.View, group, ownerId, hint, readStartedAt);
            if (!isDelivered)
            {
                node.Statistics.CountHintDeliveryFailed();
                return false;
            }
        }

        if (isDelivered)
        {
            await hints.RemoveAsync(ownerId, hint);
            node.Statistics.CountHintDelivered(toOwner);
        }

        return isDelivered;
    }

    /// <summary>
    /// Returns the groups of replicas that must receive a hint before it is deleted: the current owners and, while the key moves, the
    /// future owners too. A leaving node excludes itself, and a group that is empty without it is skipped.
    /// </summary>
    private IEnumerable<ImmutableArray<string>> GetRecipientReplicaSets(ClusterView view, Hint hint)
    {
        var serving = view.PreferenceListOf(hint.Key).ReplicaIds;
        var next = view.Ring.NewRing.PreferenceListOf(view.Settings.Space.PartitionOf(hint.Key)).ReplicaIds;
        ImmutableArray<ImmutableArray<string>> groups = serving.SequenceEqual(next, StringComparer.Ordinal) ? [serving] : [serving, next];
        return IsLeaving(view) ? groups.Select(group => group.Remove(node.SelfId)).Where(group => !group.IsEmpty) : groups;
    }

    /// <summary>Delivers a hint to the key's other replicas, instead of the replica for which it was stored (its owner).</summary>
    /// <returns>Whether enough replicas have stored the hinted write that the hint may be deleted.</returns>
    private async Task<bool> DeliverToOtherReplicasAsync(
        ClusterView view, ImmutableArray<string> group, string ownerId, Hint hint, long readStartedAt)
    {
        if (IsLeaving(view) && group.All(barrier.IsDown))
        {
            // Pass the hint to fallbacks. Waiting could deadlock, because dead members cannot be removed until this node has left.
            // A hint's owner cannot be its fallback. So if the key has one replica, make that the owner: the previous owner may be the
            // only other member.
            var nextOwnerId = group is [var onlyReplicaId] ? onlyReplicaId : ownerId;
            return await MoveToFallbacksAsync(view, nextOwnerId, hint, storedCopies: 0, readStartedAt);
        }

        // Compute how many of the key's other replicas must store the hint's record before the hint may be deleted:
        // 1. Every replica that is not down.
        // 2. At least one replica, because the hint may be the only copy of a write.
        // 3. At least a write quorum, because the hint may be one of the W acknowledged copies. In a cluster with fewer than N members, the
        // hint may therefore have to wait for its owner. A leaving node skips this rule: it cannot wait for dead members, because they
        // cannot be removed until it has left.
        var others = group.Remove(ownerId);
        var minCopies = IsLeaving(view) ? 1 : CountCopiesWithoutOwner(view, group, ownerId);
        var needed = Math.Max(minCopies, others.Count(nodeId => !barrier.IsDown(nodeId)));
        var reachable = others.Where(nodeId => !detector.IsSuspect(nodeId)).ToList();
        if (reachable.Count < needed)
        {
            return false;
        }

        var delivered = await Task.WhenAll(reachable.Select(nodeId => SendAsync(view, nodeId, hint, readStartedAt)));
        if (delivered.Contains(false))
        {
            return false;
        }

        if (!IsLeaving(view))
        {
            return true;
        }

        return await MoveToFallbacksAsync(view, ownerId, hint, reachable.Count, readStartedAt);
    }

    /// <summary>
    /// Copies a hint to other fallback nodes, so that the write stays on W disks although this node is leaving and too few replicas are
    /// reachable. If too few fallbacks are reachable, it accepts fewer copies only if the others are declared down and a majority of the
    /// members is up. Otherwise it returns false, and this node keeps the hint and retries later.
    /// </summary>
    private async Task<bool> MoveToFallbacksAsync(ClusterView view, string ownerId, Hint hint, int storedCopies, long readStartedAt)
    {
        var missing = view.Settings.Quorum.WriteQuorum - storedCopies;
        var others = view.PreferenceListOf(hint.Key).FallbackIds.Where(nodeId => nodeId != node.SelfId && nodeId != ownerId).ToList();
        var fallbacks = others.Where(nodeId => !detector.IsSuspect(nodeId)).Take(Math.Max(0, missing)).ToList();
        if (storedCopies + fallbacks.Count == 0)
        {
            // The hint may be the only copy of the write.
            return false;
        }

        // If too few fallbacks are reachable, keep the hint and retry later in two cases: at least half of the members are down, or the
        // hint's target replica or a possible fallback is suspected but not yet declared down. Such a member may still return.
        if (fallbacks.Count < missing && (barrier.IsMajorityUnavailable(view) || others.Append(ownerId).Any(IsAwaited)))
        {
            return false;
        }

        var responses = await Task.WhenAll(fallbacks.Select(nodeId => replicas.StoreHintAsync(
            view, nodeId, ownerId, hint.Key, hint.Record.Versions, readStartedAt, Deadline.After(DeliveryTimeout, node.Time))));
        return responses.All(response => response is ReplicaMerged);

        bool IsAwaited(string nodeId) =>
            view.MemberIds.Contains(nodeId) && detector.IsSuspect(nodeId) && !barrier.IsDown(nodeId);
    }

    private async Task<bool> SendAsync(ClusterView view, string nodeId, Hint hint, long readStartedAt)
    {
        var deadline = Deadline.After(DeliveryTimeout, node.Time);
        var response = await replicas.MergeAsync(view, nodeId, hint.Key, hint.Record.Versions, MergeCause.Handoff, readStartedAt, deadline);
        return response is ReplicaMerged;
    }

    private bool IsLeaving(ClusterView view) => view.Members.GetValueOrDefault(node.SelfId)?.State == MemberState.Leaving;

    private double AgeMs(Hint hint) => node.Time.GetUtcNow().ToUnixTimeMilliseconds() - hint.Record.ChangedAtMs;
}
