using System.Globalization;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Backups;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Progress;
using DaprDynamo.Simulation.Time;
using DaprDynamo.Simulation.Transactions;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that a node drops a record only if an owner of the key holds all of its writes, and that a repaired record contains everything
/// that the other replicas held when it became corrupt. It checks at each drop and repair, because by the end of the run other replicas
/// have usually restored the missing writes. It applies to runs without deletes or lost disks.
/// </summary>
internal sealed class RecordLossMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options) : IMonitor
{
    private static readonly FaultKind[] ExemptingFaults = [FaultKind.DiskLost, FaultKind.OlderCopy, FaultKind.RunningCopy];
    private static readonly FaultKind[] LongOutages =
    [
        FaultKind.Crash, FaultKind.CrashAll, FaultKind.CrashSeveral, FaultKind.CrashWhileWriting, FaultKind.GracefulRestart,
        FaultKind.CutBothWays, FaultKind.CutOneWay, FaultKind.CutSomeLines, FaultKind.Pause,
    ];

    private readonly Dictionary<(string NodeId, Key Key), DottedVersionVectorSet> _expectedAfterRepair = [];
    private readonly List<string> _violations = [];

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => options switch
    {
        { Clients.MayRemoveRecords: true } => Excuses.Deletes,
        { Restore: not null } or { LongPartition.RemovesOneMember: true } => Excuses.DataLoss,
        _ when options.Faults.Kinds.Intersect(ExemptingFaults).Any() => Excuses.DataLoss,
        _ when options.Changes.Kinds.Any(kind => kind is OperatorAction.Remove or OperatorAction.Replace) => Excuses.DataLoss,
        _ => null,
    };

    internal void Start()
    {
        if (Excuse is not null)
        {
            return;
        }

        cluster.OnNodeAdded += Watch;
        foreach (var node in cluster.Nodes)
        {
            Watch(node);
        }
    }

    private void Watch(SimulatedNode node)
    {
        node.Disk.RecordRemoved += (key, record) => CheckRemoval(node, key, record.Versions);
        // Check the repairs of corrupt records only in runs without long outages, because a repair rightly skips replicas that have been
        // unreachable for a long time.
        if (options.Changes.Kinds.Count == 0 && options.LongPartition is null && !options.Faults.Kinds.Intersect(LongOutages).Any())
        {
            node.Disk.CorruptionChanged += (key, restored) => CheckRepair(node, key, restored);
        }
    }

    private void CheckRemoval(SimulatedNode node, Key key, DottedVersionVectorSet removed)
    {
        var isDeletedInEveryRun = Account.GroupKeys.Contains(key) || Session.Keys.Contains(key)
            || ProgressCheck.IsProbeKey(key) || SequentialWriter.IsOwnKey(key);
        if (!isDeletedInEveryRun && node.Engine?.Membership.Current is { ReadPlacement.Members.IsEmpty: false } view
            && !RecordsOnOtherOwners(node, view.PreferenceListOf(key).ReplicaIds, key).Exists(held => held.Merge(removed).Equals(held)))
        {
            Add(node, key, $"has dropped {removed}, which no owner of the key holds.");
        }
    }

    private void CheckRepair(SimulatedNode node, Key key, DottedVersionVectorSet? restored)
    {
        if (restored is null)
        {
            _expectedAfterRepair[(node.NodeId, key)] = RecordsOnOtherOwners(node, cluster.View.PreferenceListOf(key).ReplicaIds, key)
                .Aggregate(DottedVersionVectorSet.Empty, (all, held) => all.Merge(held));
        }
        else
        {
            _expectedAfterRepair.Remove((node.NodeId, key), out var expected);
            if (expected is not null && !restored.Merge(expected).Equals(restored))
            {
                Add(node, key, $"has restored {restored}, though other replicas held {expected} when its record became corrupt.");
            }
        }
    }

    private List<DottedVersionVectorSet> RecordsOnOtherOwners(SimulatedNode node, IEnumerable<string> owners, Key key) =>
    [
        .. cluster.Nodes.Where(other => other != node && owners.Contains(other.NodeId))
            .Select(other => StoredPages.RecordOf(other.Disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty),
    ];

    private void Add(SimulatedNode node, Key key, string what)
    {
        if (_violations.Count == 0)
        {
            _violations.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(RecordLossMonitor)}: key '{key}': at {simulator.Now.TotalSeconds:F3} s {node.NodeId} {what}"));
        }
    }
}
