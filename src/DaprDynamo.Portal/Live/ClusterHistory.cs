using System.Collections.Immutable;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Retains the cluster snapshots of the last 15 minutes for the overview's time slider. Consecutive snapshots share unchanged data.
/// Thread-safe.
/// </summary>
/// <param name="time">
/// The clock of the snapshot times. If it jumps, the stored snapshots shift with it. Null disables jump detection.
/// </param>
public sealed class ClusterHistory(TimeProvider? time = null)
{
    /// <summary>How long snapshots are retained.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(15);

    /// <summary>The maximum number of retained snapshots.</summary>
    internal const int MaxSnapshots = 2000;

    // The minimum interval between snapshots that differ only in statistics.
    private static readonly TimeSpan StatsInterval = TimeSpan.FromSeconds(2);
    private static readonly Dictionary<string, OperationStatsResponse> NoOperations = [];

    private readonly ClockJumpDetector? _clockJumpDetector = time is null ? null : new(time);
    private volatile ImmutableList<TimedSnapshot> _entries = [];

    /// <summary>The time of the oldest snapshot; null if there is none.</summary>
    public DateTimeOffset? OldestTime => _entries is [var first, ..] ? first.At : null;

    /// <summary>Returns the snapshot that was current at a given time, or the oldest one if the time precedes it.</summary>
    /// <returns>Null if the history is empty.</returns>
    public ClusterSnapshot? SnapshotAt(DateTimeOffset time)
    {
        var entries = _entries;
        var from = 0;
        var to = entries.Count;
        while (from < to)
        {
            var middle = (from + to) / 2;
            if (entries[middle].At <= time)
            {
                from = middle + 1;
            }
            else
            {
                to = middle;
            }
        }

        return entries.Count == 0 ? null : entries[Math.Max(0, from - 1)].Snapshot;
    }

    /// <summary>Records a snapshot. Calls must not be concurrent.</summary>
    internal void Add(ClusterSnapshot snapshot, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        var change = _clockJumpDetector?.DetectJump() ?? TimeSpan.Zero;
        if (change != TimeSpan.Zero)
        {
            _entries = [.. _entries.Select(entry => entry with { At = entry.At + change })];
        }

        if (snapshot is { Ring: null } or { Members: null })
        {
            // Skip a snapshot that lacks the ring or the members, because it cannot be displayed.
            return;
        }

        var entries = _entries;
        var latest = entries is [.., var last] ? last : null;
        if (latest is not null && now - latest.At < StatsInterval && HasSameRing(latest.Snapshot, snapshot))
        {
            return;
        }

        // Keep the last snapshot before the retention window, because it is the state at the start of the window.
        var firstInWindow = entries.FindIndex(entry => entry.At > now - Retention);
        var expired = Math.Max(0, (firstInWindow < 0 ? entries.Count : firstInWindow) - 1);
        var excess = entries.Count + 1 - MaxSnapshots;
        _entries = entries.RemoveRange(0, Math.Max(expired, excess)).Add(
            new TimedSnapshot(now, WithoutUnusedStatistics(snapshot, latest?.Snapshot)));
    }

    private static bool HasSameRing(ClusterSnapshot one, ClusterSnapshot other) =>
        ReferenceEquals(one.Ring, other.Ring) && ReferenceEquals(one.Members, other.Members) && one.Error == other.Error
        && one.Nodes.Count == other.Nodes.Count && one.Nodes.All(node => other.Nodes.GetValueOrDefault(node.Key)?.Feed == node.Value.Feed);

    /// <summary>
    /// Reduces a snapshot's memory: drops statistics that history does not display, and reuses unchanged nodes from the previous snapshot.
    /// </summary>
    private static ClusterSnapshot WithoutUnusedStatistics(ClusterSnapshot snapshot, ClusterSnapshot? before) => snapshot with
    {
        Nodes = snapshot.Nodes.ToImmutableSortedDictionary(
            node => node.Key,
            node => before?.Nodes.GetValueOrDefault(node.Key) is { } previous && previous.RendersSameAs(node.Value)
                ? previous
                : WithoutUnusedStatistics(node.Value),
            StringComparer.Ordinal),
    };

    private static NodeSnapshot WithoutUnusedStatistics(NodeSnapshot node) => node.Stats is not { } stats ? node : node with
    {
        Stats = stats with { Operations = NoOperations, AntiEntropy = stats.AntiEntropy with { Latest = [] } },
    };

    private sealed record TimedSnapshot(DateTimeOffset At, ClusterSnapshot Snapshot);
}
