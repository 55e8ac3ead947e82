using System.Globalization;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that a hint is deleted only after its owner has stored all of the hint's writes. It checks at each deletion, because by the end
/// of the run other replicas have usually repaired the owner. It applies to runs in which hints never exceed their maximum age and nothing
/// else removes records from disks.
/// </summary>
internal sealed class HintDeletionMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options)
{
    private const long MinHintAgeMs = 60 * 60 * 1000;

    private static readonly FaultKind[] ExemptingFaults = [FaultKind.DiskLost, FaultKind.BitRot, FaultKind.OlderCopy];

    private readonly List<string> _violations = [];

    internal IReadOnlyList<string> Violations => _violations;

    internal void Start()
    {
        if (options.Engine.MaxHintAgeMs >= MinHintAgeMs && !options.Clients.MayRemoveRecords && options.Changes.Kinds.Count == 0
            && !options.Faults.Kinds.Intersect(ExemptingFaults).Any())
        {
            foreach (var node in cluster.Nodes)
            {
                node.Disk.HintRemoved = (ownerId, key, hint) => Check(node.NodeId, ownerId, key, hint);
            }
        }
    }

    private void Check(string nodeId, string ownerId, Key key, StoredRecord hint)
    {
        var owner = cluster.Nodes.First(node => node.NodeId == ownerId);
        var held = StoredPages.RecordOf(owner.Disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty;
        if (_violations.Count == 0 && !held.Merge(hint.Versions).Equals(held))
        {
            _violations.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(HintDeletionMonitor)}: key '{key}': at {simulator.Now.TotalSeconds:F3} s {nodeId} has deleted the hint "
                    + $"{hint.Versions} for {ownerId}, which holds only {held}."));
        }
    }
}
