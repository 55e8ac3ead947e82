using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Purges a batch of tombstones, after proving that no older version of their keys can return. The proof rests on one moment in the past,
/// the <see cref="ReapingCutoff"/>, and needs no memory for a key afterwards:
/// <list type="number">
/// <item>Every member starts to reject all records that were read before the cutoff.</item>
/// <item>It then approves each tombstone, if it holds no older version and has held none since the cutoff. A replica's record must be
/// exactly the tombstone, any other member must have no record, and none may have a hint or an uncommitted proposal.</item>
/// <item>Check that the ring is unchanged. A member with a different ring may have sent an old value to one that was not asked.</item>
/// <item>The replicas delete the tombstones that all members approved, unless the key has changed. If this request is lost, the tombstone
/// is harmless, and a later round reaps it.</item>
/// </list>
/// So at the cutoff, a deleted value existed only in messages. A member that stored one before step 1 objects, and a later one is rejected.
/// </summary>
/// <param name="cutoffs">The cutoff on the clock of each member of the view.</param>
internal sealed class ReapingRound(
    NodeContext node, ReplicaClient replicas, FailureDetector detector, TombstoneResponder localResponder, ClusterView view,
    IReadOnlyDictionary<string, ClockInterval> cutoffs)
{
    private static readonly TimeSpan MaxTimeForRetries = TimeSpan.FromSeconds(5);

    private readonly TimeSpan _attemptTimeout = TimeSpan.FromMilliseconds(2 * node.Options.HeartbeatTimeoutMs);

    /// <returns>One entry for each tombstone that was not reaped.</returns>
    internal async Task<IEnumerable<DelayedTombstone>> RunAsync(ImmutableArray<Tombstone> tombstones)
    {
        var votes = await ConfirmWithAllMembersAsync(tombstones);
        var objections = tombstones.Select((_, i) => FindObjection(votes, i)).ToList();
        var confirmed = tombstones.Where((_, i) => objections[i] is null).ToList();
        if (confirmed.Count == 0)
        {
            return objections.OfType<DelayedTombstone>();
        }

        var memberId = await FindMemberWithOtherRingAsync();
        if (memberId is not null)
        {
            return objections.Select(objection => objection ?? new(ReapDelayReason.MemberUnreachable, memberId));
        }

        await RemoveAsync(confirmed, closedUpTo: votes.Max(static vote => vote?.PromisedBallotUpperBound ?? 0));
        return objections.OfType<DelayedTombstone>();
    }

    /// <param name="vote">Null if the member did not respond.</param>
    /// <returns>Null if the member approves.</returns>
    private static ReapDelayReason? ReasonOf(TombstonesConfirmed? vote, int tombstoneIndex) => vote?.Verdicts[tombstoneIndex] switch
    {
        TombstoneVerdict.Confirmed => null,
        TombstoneVerdict.Busy => ReapDelayReason.MemberBusy,
        TombstoneVerdict.HintPending => ReapDelayReason.HintPending,
        null => ReapDelayReason.MemberUnreachable,
        _ => ReapDelayReason.ReplicaDiffers,
    };

    /// <summary>A busy member is reported last, because it may be waiting for the same hint or repair as another member.</summary>
    /// <returns>Null if all members approve.</returns>
    private DelayedTombstone? FindObjection(TombstonesConfirmed?[] votes, int tombstoneIndex)
    {
        DelayedTombstone? objection = null;
        for (var i = 0; i < votes.Length; i++)
        {
            if (ReasonOf(votes[i], tombstoneIndex) is { } reason && objection is null or { Reason: ReapDelayReason.MemberBusy })
            {
                objection = new(reason, view.MemberIds[i]);
            }
        }

        return objection;
    }

    /// <summary>A member rejects even an empty request unless it has the same ring epoch, and no ring change in progress.</summary>
    /// <returns>A member that has another ring or does not respond; null if there is none.</returns>
    private async Task<string?> FindMemberWithOtherRingAsync()
    {
        var index = Array.IndexOf(await ConfirmWithAllMembersAsync([]), null);
        if (index >= 0)
        {
            return view.MemberIds[index];
        }

        return node.Members.Current is { Ring.IsChanging: false } now && now.RingEpoch == view.RingEpoch ? null : node.SelfId;
    }

    private Task<TombstonesConfirmed?[]> ConfirmWithAllMembersAsync(ImmutableArray<Tombstone> tombstones) =>
        Task.WhenAll(view.MemberIds.Select(nodeId => ConfirmAsync(nodeId, new(tombstones) { Cutoff = cutoffs[nodeId] })));

    /// <returns>Null if the member does not respond, or has a different ring.</returns>
    private async Task<TombstonesConfirmed?> ConfirmAsync(string nodeId, ConfirmTombstones request)
    {
        var response = nodeId == node.SelfId
            ? await localResponder.ConfirmAsync(request)
            : await SendWithRetryAsync(nodeId, request) as TombstonesConfirmed;
        return response?.Verdicts.Length == request.Tombstones.Length ? response : null;
    }

    private async Task RemoveAsync(IReadOnlyList<Tombstone> tombstones, ulong closedUpTo)
    {
        var byReplica = tombstones
            .SelectMany(tombstone => view.PreferenceListOf(tombstone.Key).ReplicaIds.Select(nodeId => (nodeId, tombstone)))
            .GroupBy(pair => pair.nodeId, pair => pair.tombstone, StringComparer.Ordinal);
        await Task.WhenAll(byReplica.Select(batch =>
            RemoveOnMemberAsync(batch.Key, new([.. batch]) { PromisedBallotUpperBound = closedUpTo, Cutoff = cutoffs[batch.Key] })));
    }

    private async Task RemoveOnMemberAsync(string nodeId, ReapTombstones request)
    {
        if (nodeId == node.SelfId)
        {
            node.Statistics.CountReaped(await localResponder.RemoveAsync(request));
        }
        else
        {
            await SendWithRetryAsync(nodeId, request);
        }
    }

    /// <summary>
    /// Sends a request, and retries after a timeout or overload. That is safe because all reaping requests are idempotent.
    /// </summary>
    private async Task<PeerResponse> SendWithRetryAsync(string nodeId, PeerRequest request)
    {
        var deadline = Deadline.After(MaxTimeForRetries, node.Time);
        while (true)
        {
            var attemptDeadline = deadline.Min(Deadline.After(_attemptTimeout, node.Time));
            var response = await replicas.RequestAsync(view, nodeId, request, attemptDeadline, CancellationToken.None);
            if (response is not PeerFailure { Kind: PeerFailureKind.NoAnswer or PeerFailureKind.Overloaded }
                || detector.IsSuspect(nodeId) || deadline.Remaining(node.Time) <= ReplicaClient.OverloadRetryDelay)
            {
                return response;
            }

            await Task.Delay(ReplicaClient.OverloadRetryDelay, node.Time, CancellationToken.None);
        }
    }
}
