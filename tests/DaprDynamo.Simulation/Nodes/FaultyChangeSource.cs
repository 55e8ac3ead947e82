using System.Buffers;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Nodes;

/// <summary>
/// Wraps a node's handler of peer requests to inject bugs that affect watches. It falsifies the change log entries and the reads that the
/// node returns.
/// </summary>
internal sealed class FaultyChangeSource(StorageNode node, SimulatedDisk disk, InjectedBug bug) : IPeerRequestHandler
{
    private readonly HashSet<ulong> _repairedDigests = [];
    private readonly HashSet<Key> _readKeys = [];

    internal static bool Injects(InjectedBug bug) =>
        bug is InjectedBug.LogsNoHintsOrRepairs or InjectedBug.StallsAtRenewedKeys or InjectedBug.ReportsNewKeysAsDeleted;

    public async Task<PeerResponse> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        if (request is MergeReplica { Cause: not MergeCause.Write } repair)
        {
            _repairedDigests.Add(RecordDigest.Of(repair.Key, RecordOf(repair.Key).Merge(repair.Versions)));
        }

        var response = await node.HandleAsync(request, deadline, cancellationToken);
        return (bug, request, response) switch
        {
            (InjectedBug.LogsNoHintsOrRepairs, _, ChangesRead page) =>
                Rewrite(page, EntriesOf(page).Where(entry => IsReplicaOf(entry.Key) && !_repairedDigests.Contains(entry.Digest))),
            (InjectedBug.StallsAtRenewedKeys, ReadChanges read, ChangesRead page) when EntriesOf(page).Exists(IsUnexpiredRenewal) =>
                page with { LastScannedEntry = read.AfterEntryNumber, Changes = default },
            (InjectedBug.ReportsNewKeysAsDeleted, _, ChangesRead page) =>
                Rewrite(page, EntriesOf(page).Select(static entry => entry with { Traits = ChangeTraits.WasLive })),
            (InjectedBug.ReportsNewKeysAsDeleted, ReadReplica read, ReplicaRead { Versions.IsLive: true } found) =>
                MissFirstRead(read.Key, found),
            _ => response,
        };
    }

    /// <summary>Returns an empty result for the first read of each key, as if the read had arrived before the key's first write.</summary>
    private ReplicaRead MissFirstRead(Key key, ReplicaRead found)
    {
        var isFirst = _readKeys.Add(key);
        return isFirst ? new ReplicaRead(DottedVersionVectorSet.Empty) : found;
    }

    private bool IsReplicaOf(Key key) => node.Membership.Current.PreferenceListOf(key).ReplicaIds.Contains(node.Membership.SelfId);

    private bool IsUnexpiredRenewal(Entry entry) =>
        entry.Traits.HasFlag(ChangeTraits.IsRenewal) && RecordOf(entry.Key).ExpiresAtMs > node.ClusterTimeMs;

    private DottedVersionVectorSet RecordOf(Key key) =>
        StoredPages.RecordOf(disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty;

    private static List<Entry> EntriesOf(ChangesRead page)
    {
        var entries = new List<Entry>();
        var left = page.Changes.Span;
        while (PackedChange.TryRead(ref left, out var entry))
        {
            entries.Add(new(Key.FromUtf8(entry.Key), entry.RecordDigestOrExpiryMs, entry.Flags));
        }

        return entries;
    }

    private static ChangesRead Rewrite(ChangesRead page, IEnumerable<Entry> entries)
    {
        var bytes = new ArrayBufferWriter<byte>();
        foreach (var (key, digest, traits) in entries)
        {
            PackedChange.Write(bytes.GetSpan(PackedChange.SizeOf(key)), key, digest, traits);
            bytes.Advance(PackedChange.SizeOf(key));
        }

        return page with { Changes = bytes.WrittenMemory };
    }

    private sealed record Entry(Key Key, ulong Digest, ChangeTraits Traits);
}
