using System.Collections.Immutable;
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
    private readonly Queue<Cutoff> _waiting = [];
    private Sample? _newest;
    private Cutoff? _current;

    /// <summary>The member whose restart has discarded the last cutoff; null if the cause was another, such as this node's start.</summary>
    internal string? RestartedMemberId { get; private set; }

    /// <summary>Takes a sample if one is due, and moves on to the latest cutoff that is old enough.</summary>
    internal void Advance(ClusterView view)
    {
        if (_newest is { } newest && !IsNewestSampleCurrent(view))
        {
            RestartedMemberId = FindRestartedMember(newest);
            _newest = null;
            _current = null;
            _waiting.Clear();
        }

        if (IsSampleDue(view))
        {
            TakeSample(view);
        }

        while (_waiting.Count > 0 && node.Time.GetElapsedTime(_waiting.Peek().EnclosedAt) >= node.Options.QuietPeriod)
        {
            _current = _waiting.Dequeue();
        }
    }

    /// <summary>Returns the cutoff on each member's clock; null if there is none yet.</summary>
    internal Dictionary<string, ClockInterval>? Find(ClusterView view) => IsNewestSampleCurrent(view) ? _current?.Intervals : null;

    private void TakeSample(ClusterView view)
    {
        ClockEcho[] clocks = [.. view.MemberIds.Select(nodeId => ReadClock(nodeId)!.Value)];
        var sample = new Sample(view.RingEpoch, view.MemberIds, clocks, node.Time.GetTimestamp());
        if (_newest is { } previous)
        {
            var intervals = new Dictionary<string, ClockInterval>(clocks.Length, StringComparer.Ordinal);
            for (var i = 0; i < clocks.Length; i++)
            {
                intervals[view.MemberIds[i]] = new(previous.Clocks[i], clocks[i].ClockMs);
            }

            _waiting.Enqueue(new(intervals, sample.TakenAt));
        }

        _newest = sample;
    }

    private bool IsSampleDue(ClusterView view)
    {
        if (view.Ring.IsChanging || (_newest is not null && node.Time.GetElapsedTime(_newest.TakenAt) < node.Options.QuietPeriodStep))
        {
            return false;
        }

        return view.MemberIds.All(nodeId => nodeId == node.SelfId || statuses.HasRespondedSince(nodeId, _newest?.TakenAt ?? long.MinValue));
    }

    /// <summary>All earlier samples have the same ring and sessions as the newest.</summary>
    private bool IsNewestSampleCurrent(ClusterView view) => _newest is { } newest && newest.RingEpoch == view.RingEpoch
        && newest.MemberIds.AsSpan().SequenceEqual(view.MemberIds.AsSpan()) && FindRestartedMember(newest) is null;

    private string? FindRestartedMember(Sample sample)
    {
        for (var i = 0; i < sample.MemberIds.Length; i++)
        {
            if (sample.Clocks[i].Session != ReadClock(sample.MemberIds[i])?.Session)
            {
                return sample.MemberIds[i];
            }
        }

        return null;
    }

    private ClockEcho? ReadClock(string nodeId) => nodeId == node.SelfId ? node.Clock.Now : statuses.LatestOf(nodeId)?.Clock;

    private sealed record Sample(ulong RingEpoch, ImmutableArray<string> MemberIds, ClockEcho[] Clocks, long TakenAt);

    /// <param name="EnclosedAt">When the later of its two samples was taken.</param>
    private sealed record Cutoff(Dictionary<string, ClockInterval> Intervals, long EnclosedAt);
}
