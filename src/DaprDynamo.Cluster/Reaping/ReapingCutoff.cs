using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Chooses the cutoff of a <see cref="ReapingRound"/>: one moment, at least a quiet period ago, since which the ring has not changed and no
/// member has restarted. It samples the clock readings of heartbeats. Each sample holds only readings from after the previous one was
/// taken, so two consecutive samples enclose that moment on every member's clock. Not thread-safe.
/// </summary>
internal sealed class ReapingCutoff(NodeContext node, PeerStatusTable statuses)
{
    private readonly List<Sample> _samples = [];

    /// <summary>Takes a sample if one is due, and forgets those that a later cutoff replaces.</summary>
    internal void Advance(ClusterView view)
    {
        if (_samples is [var oldest, ..] && !IsCurrent(oldest, view))
        {
            _samples.Clear();
        }

        if (IsSampleDue(view))
        {
            var clocks = view.MemberIds.ToDictionary(static nodeId => nodeId, nodeId => ReadClock(nodeId)!.Value, StringComparer.Ordinal);
            _samples.Add(new(view.RingEpoch, clocks, node.Time.GetTimestamp()));
        }

        while (_samples is [_, _, var third, ..] && IsOldEnough(third))
        {
            _samples.RemoveAt(0);
        }
    }

    /// <summary>Returns the cutoff on each member's clock; null if there is none yet.</summary>
    internal Dictionary<string, ClockInterval>? Find(ClusterView view) =>
        _samples is [var before, var after, ..] && IsOldEnough(after) && IsCurrent(before, view) && IsCurrent(after, view)
            ? before.Clocks.ToDictionary(
                static pair => pair.Key, pair => new ClockInterval(pair.Value, after.Clocks[pair.Key].ClockMs), StringComparer.Ordinal)
            : null;

    private bool IsSampleDue(ClusterView view)
    {
        var previous = _samples.LastOrDefault();
        var previousAt = previous?.TakenAt ?? long.MinValue;
        return !view.Ring.IsChanging
            && (previous is null || node.Time.GetElapsedTime(previousAt) >= node.Options.QuietPeriodStep)
            && view.MemberIds.All(nodeId => nodeId == node.SelfId || statuses.HasRespondedSince(nodeId, previousAt));
    }

    private bool IsOldEnough(Sample sample) => node.Time.GetElapsedTime(sample.TakenAt) >= node.Options.QuietPeriod;

    private bool IsCurrent(Sample sample, ClusterView view) =>
        sample.RingEpoch == view.RingEpoch && sample.Clocks.Count == view.MemberIds.Length
        && view.MemberIds.All(nodeId => sample.Clocks.ContainsKey(nodeId) && sample.Clocks[nodeId].Session == ReadClock(nodeId)?.Session);

    private ClockEcho? ReadClock(string nodeId) => nodeId == node.SelfId ? node.Clock.Now : statuses.LatestOf(nodeId)?.Clock;

    private sealed record Sample(ulong RingEpoch, Dictionary<string, ClockEcho> Clocks, long TakenAt);
}
