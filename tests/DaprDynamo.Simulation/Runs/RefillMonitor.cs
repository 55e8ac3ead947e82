using System.Globalization;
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
/// Checks that a node that lost its disk serves a key again only when it has everything that its peers held when the transfer began. It
/// applies to runs without deletes, ring changes or other node faults.
/// </summary>
internal sealed class RefillMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options) : IMonitor
{
    private readonly Dictionary<(string NodeId, int Partition), Dictionary<Key, DottedVersionVectorSet>> _expectedVersions = [];
    private readonly List<string> _violations = [];

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => options switch
    {
        _ when !options.Faults.Kinds.Contains(FaultKind.DiskLost) => "no lost disk",
        { Faults.Kinds.Count: > 1 } or { LongPartition: not null } => Excuses.OtherFaults,
        { Changes.Kinds.Count: > 0 } => Excuses.RingChanges,
        { Clients.MayRemoveRecords: true } => Excuses.Deletes,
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
        // Anti-entropy pulls pages too, but promises nothing about the other peers' records.
        if (request is PullRecords pull && IsRefilling(request.SenderId))
        {
            _expectedVersions.TryAdd((request.SenderId, pull.Partition), HeldByOthers(request.SenderId, pull.Partition));
        }
        else if (request is ReadReplica { Key: var key } && response is ReplicaRead { Versions: var held } && _violations.Count == 0
            && _expectedVersions.TryGetValue((nodeId, cluster.Settings.Space.PartitionOf(key)), out var toCopy)
            && toCopy.TryGetValue(key, out var versions) && !held.Merge(versions).Equals(held))
        {
            _violations.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(RefillMonitor)}: key '{key}': at {simulator.Now.TotalSeconds:F3} s {nodeId}, which had lost its disk, "
                    + $"returns {held}, but when its transfer began its peers held {versions}."));
        }
    }

    private bool IsRefilling(string nodeId) => cluster.Find(nodeId)?.Engine?.Admin.GetHealth(nodeId) is { IsRefilling: true };

    private Dictionary<Key, DottedVersionVectorSet> HeldByOthers(string nodeId, int partition) => cluster.Nodes
        .Where(node => node.NodeId != nodeId)
        .SelectMany(node => StoredPages.RecordsOf(node.Disk.DurableStore, partition))
        .GroupBy(pair => pair.Key, pair => pair.Value.Versions)
        .ToDictionary(group => group.Key, group => group.Aggregate((all, versions) => all.Merge(versions)));
}
