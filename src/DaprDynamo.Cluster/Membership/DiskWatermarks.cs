using System.Collections.Concurrent;
using System.Text;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// Detects a data directory that was restored from a backup or snapshot. While its data changes, a node increments a watermark, persists
/// it, and only then reports it in heartbeat responses. Peers persist the highest watermark of each member. A node whose own watermark is
/// below what a peer remembers has been rolled back.
/// </summary>
internal sealed class DiskWatermarks
{
    private const string MetadataName = "disk-marks";

    /// <summary>
    /// The number of low bits of a disk watermark (rollback-detection counter) that hold the count. The higher bits hold the disk
    /// generation, which increases when the node's disk is replaced, so a new, empty disk is not mistaken for a rollback.
    /// </summary>
    private const int DiskGenerationShift = 40;

    private readonly IRecordStore _store;
    private readonly AsyncSerializer _serializer = new();
    private readonly ConcurrentDictionary<string, ulong> _peerWatermarks = new(StringComparer.Ordinal);
    private ulong _ownWatermark;
    private bool _isDirty;

    private DiskWatermarks(IRecordStore store) => _store = store;

    /// <summary>
    /// Whether this node shut down cleanly last time, or has never been a member. If false, the data directory may have been restored from
    /// a snapshot of the running node, and may lack write IDs (dots) that the node issued after the snapshot.
    /// </summary>
    internal bool WasShutDownCleanly { get; private set; }

    /// <summary>Loads the watermarks from the store.</summary>
    /// <param name="store">The node's store.</param>
    /// <param name="wasMember">Whether the node has belonged to a cluster. If not, it cannot have issued any dots.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    internal static async Task<DiskWatermarks> OpenAsync(IRecordStore store, bool wasMember, CancellationToken cancellationToken)
    {
        var watermarks = new DiskWatermarks(store) { WasShutDownCleanly = !wasMember };
        if (await store.ReadMetadataAsync(MetadataName, cancellationToken) is { } saved)
        {
            using var reader = new BinaryReader(new MemoryStream(saved), Encoding.UTF8);
            watermarks.WasShutDownCleanly |= reader.ReadBoolean();
            watermarks._ownWatermark = reader.ReadUInt64();
            for (var remaining = reader.Read7BitEncodedInt(); remaining > 0; remaining--)
            {
                watermarks._peerWatermarks[reader.ReadString()] = reader.ReadUInt64();
            }
        }

        return watermarks;
    }

    /// <summary>
    /// Returns this node's persisted watermark: the counter that it increments while its data changes, so that peers can detect a rollback.
    /// </summary>
    /// <param name="diskGeneration">The node's disk generation; see <see cref="Core.Membership.MemberRecord.DiskGeneration"/>.</param>
    internal ulong GetOwnWatermark(ulong diskGeneration) =>
        Math.Max(Volatile.Read(ref _ownWatermark), diskGeneration << DiskGenerationShift);

    /// <summary>Returns the highest rollback-detection counter (watermark) that a member has reported; 0 if it has reported none.</summary>
    internal ulong GetPeerWatermark(string nodeId) => _peerWatermarks.GetValueOrDefault(nodeId);

    /// <summary>Remembers, in memory only, the rollback-detection counter (watermark) that a member has reported.</summary>
    internal void RecordPeerWatermark(string nodeId, ulong watermark)
    {
        if (watermark > GetPeerWatermark(nodeId))
        {
            _peerWatermarks[nodeId] = watermark;
            Volatile.Write(ref _isDirty, true);
        }
    }

    /// <summary>
    /// Clears the persisted clean-shutdown flag. If the flag is still clear at the next start, the node either crashed, or was restored
    /// from a disk snapshot that was taken while it ran.
    /// </summary>
    /// <exception cref="StoreException">The write failed.</exception>
    internal Task MarkRunningAsync() => SaveAsync(own => own);

    /// <summary>Persists the clean-shutdown flag.</summary>
    /// <exception cref="StoreException">The write failed.</exception>
    internal Task MarkShutDownAsync() => SaveAsync(own => own, isShutDown: true);

    /// <summary>
    /// Raises this node's watermark above both its current value and the given one. The new value becomes visible only after it is durable.
    /// </summary>
    /// <exception cref="StoreException">The write failed.</exception>
    internal Task RaiseOwnWatermarkAsync(ulong above) => SaveAsync(own => Math.Max(own, above) + 1);

    /// <summary>
    /// Persists the peers' watermarks, if any has increased since the last write. A watermark is a counter that a peer increments on its
    /// own disk. A lower value later reveals that the peer's disk was restored from a backup.
    /// </summary>
    /// <exception cref="StoreException">The write failed.</exception>
    internal Task FlushAsync() => Volatile.Read(ref _isDirty) ? SaveAsync(own => own) : Task.CompletedTask;

    private Task<bool> SaveAsync(Func<ulong, ulong> change, bool isShutDown = false) => _serializer.RunAsync(async () =>
    {
        var own = change(_ownWatermark);
        Volatile.Write(ref _isDirty, false);
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(isShutDown);
        writer.Write(own);
        var peers = _peerWatermarks.ToArray();
        writer.Write7BitEncodedInt(peers.Length);
        foreach (var (nodeId, watermark) in peers.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            writer.Write(nodeId);
            writer.Write(watermark);
        }

        writer.Flush();
        try
        {
            await _store.WriteMetadataAsync(MetadataName, bytes.ToArray(), CancellationToken.None);
        }
        catch (StoreException)
        {
            Volatile.Write(ref _isDirty, true);
            throw;
        }

        Volatile.Write(ref _ownWatermark, own);
        return true;
    });
}
