using System.Globalization;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that a new owner that reports its transfer as complete has everything that the old owners held when the transfer began. It
/// applies to runs in which members join and leave, and none is unreachable for long.
/// </summary>
internal sealed class TransferMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options) : IMonitor
{
    private readonly Dictionary<(ulong Epoch, int Partition), List<KeyValuePair<Key, DottedVersionVectorSet>>> _toCopy = [];
    private readonly HashSet<(ulong Epoch, string NodeId)> _checked = [];
    private readonly List<string> _violations = [];

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => options switch
    {
        { Changes.Kinds.Count: 0 } => Excuses.NoRingChanges,
        { Aim: not RunAim.Copies } => Excuses.OtherFaults,
        _ when options.Faults.Kinds.Contains(FaultKind.LossyNetwork) => Excuses.OtherFaults,
        _ => null,
    };

    internal void Start()
    {
        if (Excuse is null)
        {
            cluster.Network.OnResponseSending += OnResponse;
        }
    }

    private void OnResponse(string nodeId, PeerRequest request, PeerResponse response)
    {
        var view = cluster.View;
        if (!view.Ring.IsChanging)
        {
            return;
        }

        if (request is PullRecords pull && request.Ring.Epoch == view.RingEpoch && !_toCopy.ContainsKey((view.RingEpoch, pull.Partition))
            && view.Ring.IsBeingAcquiredBy(request.SenderId, pull.Partition))
        {
            var losing =
                view.Ring.OldRing.PreferenceListOf(pull.Partition).ReplicaIds.Except(
                    view.Ring.NewRing.PreferenceListOf(pull.Partition).ReplicaIds);
            _toCopy[(view.RingEpoch, pull.Partition)] = [.. cluster.Nodes.Where(node => losing.Contains(node.NodeId))
                .SelectMany(node => StoredPages.RecordsOf(node.Disk.DurableStore, pull.Partition))
                .Select(pair => KeyValuePair.Create(pair.Key, pair.Value.Versions))];
        }
        else if (response is Pong { Status.LastTransferredRingEpoch: var copied } && copied == view.RingEpoch
            && !_checked.Contains((copied, nodeId)))
        {
            _checked.Add((copied, nodeId));
            Check(view, cluster.Nodes.Single(node => node.NodeId == nodeId));
        }
    }

    private void Check(ClusterView view, SimulatedNode newOwner)
    {
        foreach (var ((_, partition), records) in _toCopy.Where(pair => pair.Key.Epoch == view.RingEpoch))
        {
            if (!view.Ring.NewRing.PreferenceListOf(partition).ReplicaIds.Contains(newOwner.NodeId)
                || view.Ring.OldRing.PreferenceListOf(partition).ReplicaIds.Contains(newOwner.NodeId))
            {
                continue;
            }

            foreach (var (key, versions) in records)
            {
                var held = StoredPages.RecordOf(newOwner.Disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty;
                if (_violations.Count == 0 && !held.Merge(versions).Equals(held))
                {
                    _violations.Add(string.Create(
                        CultureInfo.InvariantCulture,
                        $"{nameof(TransferMonitor)}: key '{key}': "
                            + $"at {simulator.Now.TotalSeconds:F3} s {newOwner.NodeId} reports its transfer as complete, "
                        + $"but holds only {held}; an old owner held {versions}."));
                }
            }
        }
    }
}
