using System.Globalization;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that a hint is deleted only after its owner has stored all of the hint's writes. It checks at each deletion, because by the end
/// of the run other replicas have usually repaired the owner. In runs in which hints can exceed their maximum age, enough other
/// replicas may store the writes instead. It applies to runs in which nothing removes records from disks.
/// </summary>
internal sealed class HintDeletionMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options) : IMonitor
{
    private const long MinHintAgeMs = 60 * 60 * 1000;

    private static readonly FaultKind[] ExemptingFaults =
        [FaultKind.DiskLost, FaultKind.BitRot, FaultKind.OlderCopy, FaultKind.RunningCopy];

    private readonly List<string> _violations = [];

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => options switch
    {
        { Clients.MayRemoveRecords: true } => Excuses.Deletes,
        { Changes.Kinds.Count: > 0 } => Excuses.RingChanges,
        { Restore: not null } => Excuses.DataLoss,
        _ when options.Faults.Kinds.Intersect(ExemptingFaults).Any() => Excuses.DataLoss,
        _ => null,
    };

    internal void Start()
    {
        if (Excuse is null)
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
        var held = VersionsOn(owner, key);
        if (_violations.Count == 0 && !Includes(held, hint) && !IsRedirected(key, hint))
        {
            _violations.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(HintDeletionMonitor)}: key '{key}': at {simulator.Now.TotalSeconds:F3} s {nodeId} has deleted the hint "
                    + $"{hint.Versions} for {ownerId}, which holds only {held}."));
        }
    }

    /// <summary>Returns whether hints may be redirected in this run, and as many nodes store this one as a redirection requires.</summary>
    private bool IsRedirected(Key key, StoredRecord hint)
    {
        var minCopies = Math.Max(1, Math.Min(options.Quorum.WriteQuorum, options.Quorum.Replicas - 1));
        return options.Engine.MaxHintAgeMs < MinHintAgeMs
            && cluster.Nodes.Count(node => Includes(VersionsOn(node, key), hint)) >= minCopies;
    }

    private static DottedVersionVectorSet VersionsOn(SimulatedNode node, Key key) =>
        StoredPages.RecordOf(node.Disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty;

    private static bool Includes(DottedVersionVectorSet held, StoredRecord hint) => held.Merge(hint.Versions).Equals(held);
}
