using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>Collects the final state for the checkers, both by reading keys as a client and by inspecting the disks directly.</summary>
internal sealed class Auditor(
    Simulator simulator, SimulatedCluster cluster, ClientTransport transport, DroppedValueMonitor dropped, IReadOnlyList<Key> keys)
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The keys of transactions and probes, which are not in the clients' history. The sequence may grow.</summary>
    internal IEnumerable<Key> OtherKeys { get; init; } = [];

    /// <summary>The number of reads started by <see cref="ReadAllKeys"/> that are still in flight.</summary>
    internal int ReadsInFlight { get; private set; }

    /// <summary>Starts a read of every key with R = N through each of the given nodes.</summary>
    internal void ReadAllKeys(IReadOnlyList<SimulatedNode> through)
    {
        foreach (var node in through)
        {
            foreach (var key in keys)
            {
                ReadsInFlight++;
                var read = new ReadKey(key, cluster.View.Settings.Quorum.Replicas);
                transport.Send(DeletedDataStaysDeleted.Auditor, node, read, ReadTimeout, abandonAfter: null, _ => ReadsInFlight--);
            }
        }
    }

    internal ClusterSnapshot SnapshotDisks(string moment) => new(
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{moment} ({simulator.Now.TotalSeconds:F3} s)"),
        [.. cluster.Nodes.Select(Snapshot)]);

    // Corrupt records are left out, so that the checkers treat them as missing.
    private Dictionary<Key, DottedVersionVectorSet> RecordsOf(SimulatedNode node, IEnumerable<Key> wanted) =>
        wanted.Where(key => !node.Disk.IsCorrupt(null, key))
            .Select(key => KeyValuePair.Create(key, StoredPages.RecordOf(node.Disk.DurableStore, key)?.Versions))
            .Where(pair => pair.Value is not null)
            .ToDictionary(pair => pair.Key, pair => dropped.WithValues(pair.Key, pair.Value!));

    private NodeSnapshot Snapshot(SimulatedNode node)
    {
        var hints = StoredPages.OwnersOf(node.Disk.DurableStore).SelectMany(ownerId => StoredPages.HintsFor(node.Disk.DurableStore, ownerId)
            .Select(hint => new StoredHint(ownerId, hint.Key, dropped.WithValues(hint.Key, hint.Record.Versions))));
        var roots = node.Engine is { } engine ? EngineUnderTest.HashTreeRootsOf(engine) : [];
        return new(node.NodeId, RecordsOf(node, keys), [.. hints], roots) { OtherRecords = RecordsOf(node, OtherKeys) };
    }
}
