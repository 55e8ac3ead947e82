using System.Globalization;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Recovery;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Records what a restore leaves on the disks, and checks that a value whose tombstone was reaped never spreads from a restored node to a
/// replica that was not restored.
/// </summary>
internal sealed class RestoreMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options, History history) : IMonitor
{
    private readonly Dictionary<Key, VersionVector> _reaped = [];
    private readonly List<string> _violations = [];

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => State is null ? "no restore" : null;

    /// <summary>The state after the restore; null until then.</summary>
    internal RestoredState? State { get; private set; }

    /// <summary>The latest ring that any node has known, because all nodes may be down.</summary>
    private ClusterView LatestView =>
        cluster.Nodes.Select(node => node.LastView).Prepend(cluster.InitialView).MaxBy(view => view?.RingEpoch)!;

    internal void Start()
    {
        if (options.Restore is null)
        {
            return;
        }

        cluster.OnRestored += OnRestored;
        foreach (var node in cluster.Nodes)
        {
            node.Disk.RecordRemoved += (key, record) =>
            {
                if (record.Versions.IsTombstone && cluster.View.IsReplica(node.NodeId, key))
                {
                    _reaped[key] = _reaped.GetValueOrDefault(key, VersionVector.Empty).Merge(record.Versions.Context);
                }
            };
        }
    }

    private void OnRestored(IReadOnlyList<SimulatedNode> restored, IReadOnlyList<ClusterView> viewsInCopies)
    {
        var records = history.Entries.Select(entry => entry.Key).Distinct().ToDictionary(key => key, MergeRecords);
        var deadCount = cluster.RetiredNodes.Count(node => node.LastView?.Members.GetValueOrDefault(node.NodeId) is { IsInCluster: true });
        var evidence = _reaped.Keys.ToDictionary(
            key => key, key => ReplicasOf(key).Except(restored).Select(replica => ReadLateEvidence(replica, key)).ToList());
        var state = new RestoredState(simulator.Now, records, _reaped.ToDictionary())
        {
            HasHitWriteQuorum = restored.Count + deadCount >= options.Quorum.WriteQuorum,

            // The epoch is read at each call, because a ring change between the restore and the purge voids the evidence too.
            HasProof = key => evidence[key].Exists(late => late.TrueForAll(witness => witness.HasReceivedCopyIn(LatestView.RingEpoch))),
        };
        State = state;
        foreach (var node in cluster.Nodes.Except(restored))
        {
            node.Disk.RecordStored += (key, record) => CheckStored(state, node, key, record);
        }

        // A replica that acquired a key after a copy proves deletes to that copy only after a round in the current ring.
        List<RollbackWitness> ReadLateEvidence(SimulatedNode replica, Key key) =>
        [
            .. restored.Zip(viewsInCopies)
                .Where(copy => !copy.Second.IsReplica(replica.NodeId, key))
                .Select(copy => ReadWitness(replica, copy.First, copy.Second)),
        ];
    }

    private static RollbackWitness ReadWitness(SimulatedNode replica, SimulatedNode restored, ClusterView viewInCopy)
    {
        var copy = ReadRecoveryState(restored, viewInCopy);
        return new(
            ReadRecoveryState(replica, view: null).Watermarks.RememberedOf(restored.NodeId),
            copy.Watermarks.StandingOf(replica.NodeId).StartInDoubt ?? copy.Rollback.ThisStart);
    }

    private static RecoveryState ReadRecoveryState(SimulatedNode node, ClusterView? view) =>
        RecoveryLedger.OpenAsync(node.Disk.DurableStore, view, node.NodeId, new(TimeProvider.System, NullLogger.Instance), default)
            .GetAwaiter().GetResult().State;

    private IEnumerable<SimulatedNode> ReplicasOf(Key key) => cluster.Nodes.Where(node => LatestView.IsReplica(node.NodeId, key));

    private DottedVersionVectorSet MergeRecords(Key key) => ReplicasOf(key)
        .Select(node => StoredPages.RecordOf(node.Disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty)
        .Aggregate((all, record) => all.Merge(record));

    private void CheckStored(RestoredState state, SimulatedNode node, Key key, DottedVersionVectorSet record)
    {
        if (_violations.Count == 0 && record.Siblings.Any(sibling => state.IsReaped(key, sibling.Dot)) && state.HasProof(key))
        {
            _violations.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(RestoreMonitor)}: key '{key}': at {simulator.Now.TotalSeconds:F3} s {node.NodeId}, which was not restored, "
                    + $"stores {record}, though the tombstone {state.Reaped[key]} was reaped."));
        }
    }
}
