using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Purges a batch of tombstones, after proving that no older version of their keys exists anywhere and could be resurrected:
/// <list type="number">
/// <item>Read every member's clock. The reading includes an ID that changes whenever the member restarts.</item>
/// <item>Ask every member to approve the purge of each tombstone. A replica approves if its record is exactly the tombstone, and any other
/// member if it holds no record for the key. Neither may hold a hint for the key. Each member also keeps the tombstone in memory as a
/// fence, which rejects older versions from then on (see <see cref="TombstoneFences"/>).</item>
/// <item>Read the clocks again, and check that the ring is unchanged. A member that restarted has lost its fences, and a member with a
/// different ring may have sent an old value to a member that was not asked.</item>
/// <item>Tell the replicas to delete the tombstones that all members approved. A replica does so only if its record is unchanged. If this
/// request is lost, the tombstone is harmless, and a later round reaps it.</item>
/// </list>
/// </summary>
internal sealed class ReapingRound(NodeContext node, ReplicaClient replicas, FailureDetector detector, TombstoneResponder localResponder)
{
    private readonly TimeSpan _attemptTimeout = TimeSpan.FromMilliseconds(2 * node.Options.HeartbeatTimeoutMs);

    /// <summary>
    /// Runs one reaping round: asks all members whether a batch of tombstones may be purged, and purges those that no member objects to.
    /// </summary>
    /// <returns>The tombstones that were not reaped and must be retried later.</returns>
    internal async Task<IReadOnlyList<DelayedTombstone>> RunAsync(ClusterView view, ImmutableArray<Tombstone> tombstones)
    {
        var before = await QueryAllMembersAsync(view, nodeId => ReadClockAsync(view, nodeId));
        if (before.Contains(null))
        {
            return [.. tombstones.Select(static tombstone => new DelayedTombstone(tombstone.Key, ReapDelayReason.MemberUnreachable))];
        }

        var memberResponses = await QueryAllMembersAsync(view, nodeId => ConfirmAsync(view, nodeId, new ConfirmTombstones(tombstones)));
        var objections = tombstones.Select((_, i) => FindReapDelayReason(memberResponses, i)).ToList();
        var confirmed = tombstones.Where((_, i) => objections[i] is null).ToList();
        var rejected = tombstones.Zip(objections)
            .Where(static pair => pair.Second is not null)
            .Select(static pair => new DelayedTombstone(pair.First.Key, pair.Second!.Value))
            .ToList();
        if (confirmed.Count == 0)
        {
            return rejected;
        }

        var after = await QueryAllMembersAsync(view, nodeId => ReadClockIfSameRingAsync(view, nodeId));
        if (!before.Zip(after).All(clocks => AreTombstoneFencesStillHeld(clocks.First!.Value, clocks.Second)) || !IsRingUnchanged(view))
        {
            // The members' approvals to purge the tombstones are no longer valid, because a member restarted, stopped responding or took
            // too long, or the ring changed. Retry all tombstones later, including the approved ones.
            return [.. tombstones.Zip(objections, static (tombstone, objection) =>
                new DelayedTombstone(tombstone.Key, objection ?? ReapDelayReason.MemberUnreachable))];
        }

        await RemoveAsync(
            view, confirmed, closedUpTo: memberResponses.Max(static memberResponse => memberResponse?.PromisedBallotUpperBound ?? 0));
        return rejected;
    }

    private static Task<T[]> QueryAllMembersAsync<T>(ClusterView view, Func<string, Task<T>> query) =>
        Task.WhenAll(view.MemberIds.Select(query));

    /// <summary>
    /// Returns whether a member still blocks older versions of the keys being reaped (see <see cref="TombstoneFences"/>). Its two clock
    /// readings must show that it has not restarted, and that the round has stayed within its time limit.
    /// </summary>
    private static bool AreTombstoneFencesStillHeld(ClockEcho before, ClockEcho? after) =>
        after is { } now && now.Session == before.Session
            && now.ClockMs - before.ClockMs <= TombstoneFences.MaxReapingRoundDuration.TotalMilliseconds;

    private bool IsRingUnchanged(ClusterView view) =>
        node.Members.Current is { Ring.IsChanging: false } now && now.RingEpoch == view.RingEpoch;

    private async Task<ClockEcho?> ReadClockAsync(ClusterView view, string nodeId) =>
        nodeId == node.SelfId ? node.Clock.Now
        : (await SendWithRetryAsync(view, nodeId, Ping.Instance) as Pong)?.Clock;

    /// <summary>Reads a member's clock; null if the member does not respond, or its view of the ring differs from this node's.</summary>
    private async Task<ClockEcho?> ReadClockIfSameRingAsync(ClusterView view, string nodeId)
    {
        // Check that the member has the same ring as this node, by sending an empty ConfirmTombstones request. The member rejects the
        // request unless it has the same ring epoch and no ring change in progress.
        var response = await ConfirmAsync(view, nodeId, new ConfirmTombstones([]));
        return response is null ? null : await ReadClockAsync(view, nodeId);
    }

    /// <summary>
    /// Asks a member whether each tombstone may be reaped. Returns null if the member does not respond or has a different ring.
    /// </summary>
    private async Task<TombstonesConfirmed?> ConfirmAsync(ClusterView view, string nodeId, ConfirmTombstones request)
    {
        var response = nodeId == node.SelfId
            ? await localResponder.ConfirmAsync(request)
            : await SendWithRetryAsync(view, nodeId, request) as TombstonesConfirmed;
        return response?.Verdicts.Length == request.Tombstones.Length ? response : null;
    }

    /// <summary>
    /// Returns a member's objection to reaping the tombstone at an index; null if all members agree to reap it. A busy member is reported
    /// last, because it may be waiting for the same hint or repair as another member.
    /// </summary>
    private static ReapDelayReason? FindReapDelayReason(TombstonesConfirmed?[] memberResponses, int tombstoneIndex) => memberResponses
        .Select(response => response?.Verdicts[tombstoneIndex] switch
        {
            TombstoneVerdict.Confirmed => (ReapDelayReason?)null,
            TombstoneVerdict.HintPending => ReapDelayReason.HintPending,
            TombstoneVerdict.Busy => ReapDelayReason.MemberBusy,
            null => ReapDelayReason.MemberUnreachable,
            _ => ReapDelayReason.ReplicaDiffers,
        })
        .Where(static reason => reason is not null)
        .MinBy(static reason => reason == ReapDelayReason.MemberBusy);

    private async Task RemoveAsync(ClusterView view, IReadOnlyList<Tombstone> tombstones, ulong closedUpTo)
    {
        var byReplica = tombstones
            .SelectMany(tombstone => view.PreferenceListOf(tombstone.Key).ReplicaIds.Select(nodeId => (nodeId, tombstone)))
            .GroupBy(pair => pair.nodeId, pair => pair.tombstone, StringComparer.Ordinal);
        await Task.WhenAll(byReplica.Select(batch =>
            RemoveOnMemberAsync(view, batch.Key, new ReapTombstones([.. batch]) { PromisedBallotUpperBound = closedUpTo })));
    }

    private async Task RemoveOnMemberAsync(ClusterView view, string nodeId, ReapTombstones request)
    {
        if (nodeId == node.SelfId)
        {
            node.Statistics.CountReaped(await localResponder.RemoveAsync(request));
        }
        else
        {
            await SendWithRetryAsync(view, nodeId, request);
        }
    }

    /// <summary>
    /// Sends a request, and retries after a timeout or overload. That is safe because all reaping requests are idempotent.
    /// </summary>
    private async Task<PeerResponse> SendWithRetryAsync(ClusterView view, string nodeId, PeerRequest request)
    {
        var deadline = Deadline.After(TombstoneFences.MaxReapingRoundDuration, node.Time);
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
