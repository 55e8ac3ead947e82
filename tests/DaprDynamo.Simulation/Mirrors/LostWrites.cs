using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Storage;

namespace DaprDynamo.Simulation.Mirrors;

/// <summary>
/// Finds the keys of which the store itself has lost a write, because only destroyed disks held it. No replica's state changes when that
/// happens, so no event retracts the write.
/// </summary>
internal sealed class LostWrites(SimulatedCluster cluster, StoredStates states)
{
    // The merge of all records that a disk has stored for a key. A replaced or restored disk is another store.
    private readonly Dictionary<(MemoryRecordStore Disk, Key Key), DottedVersionVectorSet> _stored = [];

    internal void OnStored(SimulatedNode node, Key key, DottedVersionVectorSet record) =>
        _stored[(node.Disk.Durable, key)] = StoredOn(node, key).Merge(record);

    internal void OnCorrupted(SimulatedNode node, Key key) => _stored.Remove((node.Disk.Durable, key));

    internal bool Includes(Key key)
    {
        if (!cluster.IsDiskDestroyed && cluster.AllEver.All(static node => node.DisksReplaced == 0))
        {
            return false;
        }

        var surviving = cluster.Nodes.Aggregate(DottedVersionVectorSet.Empty, (all, node) => all.Merge(StoredOn(node, key)));
        return states.Until(key, TimeSpan.MaxValue).Any(state => !surviving.Merge(state.Record).Equals(surviving));
    }

    private DottedVersionVectorSet StoredOn(SimulatedNode node, Key key) =>
        _stored.GetValueOrDefault((node.Disk.Durable, key)) ?? DottedVersionVectorSet.Empty;
}
