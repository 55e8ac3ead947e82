using System.Globalization;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Polls the disks during ring changes to check that an acknowledged write never loses copies. A write must stay on as many disks as its
/// quorum required. Until the first node crash, its number of copies must also not fall below the highest number of replicas that have held
/// it. Neither rule requires more than N - 1 copies, and the check stops when a disk is destroyed.
/// <para>
/// During a ring change, only replicas in the target ring count towards that highest number, because they copy the existing data and are
/// part of each new write's quorum. A copy on a departing replica is surplus, and may disappear with that replica.
/// </para>
/// <para>
/// A hint counts as a copy, because it is synced before it is acknowledged, and is deleted only once its owner has stored the record. If
/// the owner already had the record, only a surplus copy is lost. An accepted proposal counts as a copy of a linearizable write.
/// </para>
/// </summary>
internal sealed class CopyCountMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options, History history) : IMonitor
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<Dot, int> _peakReplicas = [];
    private int _minMembers = int.MaxValue;
    private readonly List<string> _violations = [];
    private bool _isOver;

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => options switch
    {
        { Changes.Kinds.Count: 0 } => Excuses.NoRingChanges,
        _ when _peakReplicas.Count == 0 => "no write that had to keep its copies",
        _ => null,
    };

    /// <summary>The number of writes whose copies were counted while a ring change was in progress and no node had crashed yet.</summary>
    internal int WritesChecked { get; private set; }

    /// <summary>How many times the disks were polled while a ring change was in progress and no node had crashed yet.</summary>
    internal int PollsDuringChanges { get; private set; }

    private bool HasCrashed => cluster.NodesIncludingRetired.Any(node => node.StartCount > 1);

    internal void Start()
    {
        if (options.Changes.Kinds.Count > 0)
        {
            simulator.Schedule(PollInterval, null, Poll);
        }
    }

    internal void End() => _isOver = true;

    private void Poll()
    {
        if (_isOver || _violations.Count > 0 || cluster.IsDiskDestroyed
            || cluster.NodesIncludingRetired.Any(node => node.DisksReplaced > 0))
        {
            return;
        }

        var ring = cluster.View.Ring;
        var hasCrashed = HasCrashed;
        var isChanging = ring.IsChanging;
        _minMembers = Math.Min(_minMembers, Math.Max(1, Math.Min(ring.OldRing.Members.Length, ring.NewRing.Members.Length)));
        PollsDuringChanges += isChanging && !hasCrashed ? 1 : 0;
        var deleted = history.Entries.Where(entry => entry.MayRemoveRecord).Select(entry => entry.Key).ToHashSet();
        var hints = cluster.Nodes.ToDictionary(node => node, HintsOn);
        foreach (var key in history.Entries.Where(entry => entry.IsAcknowledgedWrite && !deleted.Contains(entry.Key))
            .GroupBy(entry => entry.Key))
        {
            var held = cluster.Nodes.Select(node => hints[node][key.Key].Aggregate(RecordOn(node, key.Key), (all, hint) => all.Merge(hint)))
                .ToList();
            var replicas = ring.NewRing.PreferenceListOf(cluster.Settings.Space.PartitionOf(key.Key)).ReplicaIds;
            var kept = cluster.Nodes.Where(node => replicas.Contains(node.NodeId)).Select(node => RecordOn(node, key.Key)).ToList();
            var heldOrProposed = held
                .Zip(cluster.Nodes, (record, node) => record.Merge(StoredPages.ProposedRecordOf(node.Disk.DurableStore, key.Key))).ToList();
            foreach (var write in key)
            {
                if (WriteIndex.DotOf(write) is { } dot)
                {
                    Check(
                        write,
                        dot,
                        (write.IsLinearizableWrite ? heldOrProposed : held).Count(versions => versions.Context.Contains(dot)),
                        kept.Count(versions => versions.Context.Contains(dot)),
                        hasCrashed);
                }
            }
        }

        WritesChecked = isChanging && !hasCrashed ? _peakReplicas.Count : WritesChecked;
        simulator.Schedule(PollInterval, null, Poll);
    }

    // Reports a violation if a write is stored on too few disks. The minimum starts at the write's quorum and, until a node crashes, rises
    // with the highest number of replicas that have stored the write. Hints do not raise it, because a hint is rightly deleted if its owner
    // received the record another way.
    private void Check(HistoryEntry write, Dot dot, int copies, int replicas, bool hasCrashed)
    {
        // Cap the number of copies that the write must have at N - 1, and at the smallest size that the cluster has had. A cluster that
        // shrank to that size could not hold more copies.
        var maxCopies = Math.Min(options.Quorum.Replicas - 1, _minMembers);
        var minCopies = Math.Min(
            hasCrashed ? write.Result!.RequiredResponses : Math.Max(write.Result!.RequiredResponses, _peakReplicas.GetValueOrDefault(dot)),
            maxCopies);
        _peakReplicas[dot] = Math.Max(replicas, _peakReplicas.GetValueOrDefault(dot));
        if (copies < minCopies && _violations.Count == 0)
        {
            _violations.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(CopyCountMonitor)}: key '{write.Key}': at {simulator.Now.TotalSeconds:F3} s {write} is on {copies} disks, "
                    + $"though it had to be on {minCopies}."));
        }
    }

    private static ILookup<Key, DottedVersionVectorSet> HintsOn(SimulatedNode node) => StoredPages.OwnersOf(node.Disk.DurableStore)
        .SelectMany(
            ownerId => StoredPages.HintsFor(node.Disk.DurableStore, ownerId)).ToLookup(hint => hint.Key, hint => hint.Record.Versions);

    private static DottedVersionVectorSet RecordOn(SimulatedNode node, Key key) =>
        StoredPages.RecordOf(node.Disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty;
}
