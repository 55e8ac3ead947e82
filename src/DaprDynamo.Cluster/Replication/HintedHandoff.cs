using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Replication;

/// <summary>
/// Hands the hints over to their owners as these come back, oldest first, never more than a few at a time, with rests
/// between: a node that has just come back has clients to serve first (Dynamo, section 4.6).
/// <para>
/// A hint that has grown too old goes to the other replicas of its key instead, which bring the owner up to date by
/// anti-entropy: to all that are not down, and to as many as a write needs at least, for the hint may be one of the copies
/// that a client was promised, and whoever takes it may hold another of them already.
/// </para>
/// </summary>
internal sealed class HintedHandoff(NodeContext node, EpochTracker views, HintStore hints, ReplicaClient replicas, Confirmations confirmations)
{
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(5);

    // Fewer after a refusal: a hint that is passed on needs several replicas which all have room for it at the same moment.
    private int _inFlight = node.Options.MaxHandoffInFlight;

    internal async Task RunAsync(CancellationToken stopping)
    {
        var throttle = new BackgroundThrottle(node.Time);
        while (true)
        {
            try
            {
                foreach (var ownerId in (await hints.CountAsync()).Keys)
                {
                    await HandOverAsync(ownerId, throttle, stopping);
                }
            }
            catch (StoreException failure)
            {
                node.Logger.LogWarning(failure, "Failed to read hints; retrying");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs), node.Time, stopping);
        }
    }

    /// <summary>Hands over what is kept for one owner, until all is delivered or a page does not get through.</summary>
    private async Task HandOverAsync(string ownerId, BackgroundThrottle throttle, CancellationToken stopping)
    {
        var last = 0L;
        while (true)
        {
            var started = node.Time.GetTimestamp();
            var view = node.Members.Current;
            // Owners that have left do not come back, and a node that leaves cannot wait for them.
            var isBack = !replicas.Detector.IsSuspect(ownerId) || !view.Present.Contains(ownerId) || IsLeaving(view);
            // Of an owner that is away only the oldest hint is looked at: it is too old before any other is.
            var page = await ReadPageAsync(ownerId, last, isBack ? node.Options.Capacity.PageHints : 1, stopping);
            if (page.Count == 0)
            {
                return;
            }

            var due = isBack ? page : [.. page.Where(hint => AgeMs(hint) > node.Options.MaxHintAgeMs)];
            foreach (var few in due.Chunk(_inFlight))
            {
                var delivered = await Task.WhenAll(few.Select(hint => DeliverAsync(ownerId, hint, started)));
                await throttle.RestAfterAsync(started, stopping);
                if (!delivered.All(arrived => arrived))
                {
                    _inFlight = Math.Max(1, _inFlight / 2);

                    // Gone again, or busy: what is left waits for the next round.
                    return;
                }

                _inFlight = Math.Min(node.Options.MaxHandoffInFlight, _inFlight + 1);
                started = node.Time.GetTimestamp();
            }

            if (due.Count < page.Count)
            {
                return;
            }

            last = page[^1].Sequence;
        }
    }

    /// <summary>Reads a page of hints. One that is damaged is lost: the replicas have the write from each other, as it was acknowledged by more than one.</summary>
    private async Task<IReadOnlyList<Hint>> ReadPageAsync(string ownerId, long last, int limit, CancellationToken stopping)
    {
        var dropped = 0;
        var page = await hints.ReadSoundPageAsync(ownerId, last, limit, _ => dropped++, stopping);
        if (dropped > 0)
        {
            node.Logger.LogWarning(
                "Dropped {Hints} corrupt hints (pending writes) for {Owner}; that member will get the writes from the other replicas "
                + "(anti-entropy)",
                dropped, ownerId);
        }

        return page;
    }

    private async Task<bool> DeliverAsync(string ownerId, Hint hint, long knownSince)
    {
        // A change of the ring waits for this to end: whoever then copies from the owner finds what was delivered to it.
        using var use = views.Enter();
        var (arrived, toOwner) = (false, false);
        foreach (var group in GroupsOf(use.View, hint))
        {
            toOwner = group.Contains(ownerId) && !replicas.Detector.IsSuspect(ownerId);
            arrived = toOwner
                ? await SendAsync(use.View, ownerId, hint, knownSince)
                : await PassOnAsync(use.View, group, ownerId, hint, knownSince);
            if (!arrived)
            {
                node.Statistics.CountHintDeliveryFailed();
                return false;
            }
        }

        if (arrived)
        {
            await hints.RemoveAsync(ownerId, hint);
            node.Statistics.CountHintDelivered(toOwner);
        }

        return arrived;
    }

    /// <summary>
    /// While a key moves, those who keep it now and those who are about to must both have what a hint says before it goes. A node
    /// that leaves takes nothing itself, and where nobody else keeps the key any more, the others alone count.
    /// </summary>
    private IEnumerable<ImmutableArray<string>> GroupsOf(ClusterView view, Hint hint)
    {
        var serving = view.PreferenceListOf(hint.Key).Primaries;
        var next = view.Ring.To.PreferenceListOf(view.Settings.Space.PartitionOf(hint.Key)).Primaries;
        ImmutableArray<ImmutableArray<string>> groups = serving.SequenceEqual(next, StringComparer.Ordinal) ? [serving] : [serving, next];
        return IsLeaving(view) ? groups.Select(group => group.Remove(node.SelfId)).Where(group => !group.IsEmpty) : groups;
    }

    /// <summary>Gives a hint to others than its owner.</summary>
    /// <returns>Whether so many have taken it that it may go.</returns>
    private async Task<bool> PassOnAsync(ClusterView view, ImmutableArray<string> group, string ownerId, Hint hint, long knownSince)
    {
        // A node that leaves cannot wait for those who may never come back: nobody could be taken out until it has left.
        // And nobody is not enough: where no replica is besides the owner, the hint may be all there is of a write. Where members are
        // fewer than replicas, it may be one of the copies that the client was promised, and waits for its owner.
        var others = group.Remove(ownerId);
        var maxCopies = group.Contains(ownerId) ? view.Settings.Quorum.Replicas - 1 : others.Length;
        var least = IsLeaving(view) ? 1 : Math.Max(1, Math.Min(view.Settings.Quorum.WriteQuorum, maxCopies));
        var needed = Math.Max(least, others.Count(nodeId => !confirmations.IsDown(nodeId)));
        var reachable = others.Where(nodeId => !replicas.Detector.IsSuspect(nodeId)).ToList();
        return reachable.Count >= needed
            && (await Task.WhenAll(reachable.Select(nodeId => SendAsync(view, nodeId, hint, knownSince)))).All(arrived => arrived)
            && (!IsLeaving(view) || await StandInsTakeAsync(view, ownerId, hint, view.Settings.Quorum.WriteQuorum - reachable.Count, knownSince));
    }

    /// <summary>
    /// Gives a hint to other members that stand in for its owner, when this one leaves and too few replicas can be reached: as many disks
    /// keep the write as its client was promised. Fewer will do only when the others are down, and the node is with most of the members: cut off
    /// with a few, it cannot leave anyway.
    /// </summary>
    private async Task<bool> StandInsTakeAsync(ClusterView view, string ownerId, Hint hint, int missing, long knownSince)
    {
        var others = view.PreferenceListOf(hint.Key).Fallbacks.Where(nodeId => nodeId != node.SelfId && nodeId != ownerId).ToList();
        var standIns = others.Where(nodeId => !replicas.Detector.IsSuspect(nodeId)).Take(Math.Max(0, missing)).ToList();
        // Whoever fell silent a moment ago counts as one of the most that are there, and may take the hint soon: the owner too.
        if (standIns.Count < missing && (confirmations.AreMostDown(view) || others.Append(ownerId).Any(IsAwaited)))
        {
            return false;
        }

        var answers = await Task.WhenAll(standIns.Select(nodeId => replicas.StoreHintAsync(
            view, nodeId, ownerId, hint.Key, hint.Record.Versions, knownSince, Deadline.After(DeliveryTimeout, node.Time))));
        return answers.All(answer => answer is ReplicaMerged);

        bool IsAwaited(string nodeId) => view.Present.Contains(nodeId) && replicas.Detector.IsSuspect(nodeId) && !confirmations.IsDown(nodeId);
    }

    private async Task<bool> SendAsync(ClusterView view, string nodeId, Hint hint, long knownSince) => await replicas.MergeAsync(
        view, nodeId, hint.Key, hint.Record.Versions, MergeCause.Handoff, knownSince, Deadline.After(DeliveryTimeout, node.Time)) is ReplicaMerged;

    private bool IsLeaving(ClusterView view) => view.Members.GetValueOrDefault(node.SelfId)?.State == MemberState.Leaving;

    private double AgeMs(Hint hint) => node.Time.GetUtcNow().ToUnixTimeMilliseconds() - hint.Record.ChangedAtMs;
}
