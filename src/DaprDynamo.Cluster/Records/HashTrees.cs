using System.Collections.ObjectModel;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>The properties of a record that its partition's hash tree and expiry counts depend on.</summary>
/// <param name="Digest">The record's digest; 0 if there is no record.</param>
/// <param name="ExpiresAtMs">When its last value expires, in milliseconds since 1970; 0 for never.</param>
internal readonly record struct RecordSummary(ulong Digest, long ExpiresAtMs)
{
    internal static RecordSummary Of(Key key, StoredRecord? record) =>
        record is null ? default : new(RecordDigest.Of(key, record.Versions), record.Versions.ExpiresAtMs);
}

/// <summary>
/// The node's Merkle trees, one per partition, maintained incrementally as records are updated. A tree that may be wrong is absent until
/// it is rebuilt: after a start, and after an update that may or may not have reached the disk.
/// <para>
/// A tree is built while updates continue. Each update calls <see cref="BeginUpdateAsync"/> before it goes to the store and
/// <see cref="EndUpdate"/> afterwards, in any order relative to other updates. During a build, <see cref="EndUpdate"/> marks the key as
/// dirty. After its scan, the builder blocks new updates, waits for those in flight (<see cref="BlockUpdatesAsync"/>) and reads the dirty
/// keys again. So the new tree contains each update exactly once, whether or not the scan saw it.
/// </para>
/// </summary>
internal sealed class HashTrees(PartitionSpace space)
{
    private readonly PartitionTree[] _partitions = [.. Enumerable.Range(0, space.Count).Select(_ => new PartitionTree())];

    /// <summary>Returns a partition's tree; null if it must be built first.</summary>
    internal HashTree? TreeOf(int partition)
    {
        var tree = _partitions[partition];
        lock (tree)
        {
            return tree.Tree?.Snapshot;
        }
    }

    /// <summary>
    /// Registers an update of a stored record as in flight. If a build of the partition's Merkle tree is currently blocking updates, waits
    /// for that first.
    /// </summary>
    internal async ValueTask BeginUpdateAsync(int partition)
    {
        var tree = _partitions[partition];
        while (true)
        {
            Task unblocked;
            lock (tree)
            {
                if (tree.UpdatesUnblocked is null)
                {
                    tree.UpdatesInFlight++;
                    return;
                }

                unblocked = tree.UpdatesUnblocked.Task;
            }

            await unblocked;
        }
    }

    /// <summary>
    /// Ends a record update that <see cref="BeginUpdateAsync"/> registered, and applies the record's change to the partition's Merkle tree.
    /// </summary>
    internal void EndUpdate(int partition, Key key, RecordSummary before, RecordSummary after)
    {
        var tree = _partitions[partition];
        lock (tree)
        {
            tree.Tree?.ApplyRecordChange(key, before.Digest, after.Digest);
            tree.Expiries.OnExpiryChanged(before.ExpiresAtMs, after.ExpiresAtMs);
            if (before != after)
            {
                tree.DirtyKeys?.Add(key);
            }

            tree.OnUpdateEnded();
        }
    }

    /// <summary>Ends an update whose effect on the tree is unknown, and discards the tree.</summary>
    internal void EndUpdateAndDiscardTree(int partition, Key key)
    {
        var tree = _partitions[partition];
        lock (tree)
        {
            tree.Tree = null;
            tree.DirtyKeys?.Add(key);
            tree.OnUpdateEnded();
        }
    }

    /// <summary>Ends a record update that did not change the partition's Merkle tree.</summary>
    internal void EndUpdateWithoutChange(int partition)
    {
        var tree = _partitions[partition];
        lock (tree)
        {
            tree.OnUpdateEnded();
        }
    }

    /// <summary>Counts the records whose values have all expired. Partitions without a tree are left out.</summary>
    /// <param name="nowMs">The time, in milliseconds since 1970.</param>
    internal long CountExpired(long nowMs)
    {
        var expired = 0L;
        foreach (var tree in _partitions)
        {
            lock (tree)
            {
                expired += tree.Tree is null ? 0 : tree.Expiries.CountExpired(nowMs);
            }
        }

        return expired;
    }

    /// <summary>Discards a partition's tree, so that it must be rebuilt.</summary>
    internal void Invalidate(int partition)
    {
        var tree = _partitions[partition];
        lock (tree)
        {
            tree.Tree = null;
        }
    }

    /// <summary>
    /// Begins to build a partition's Merkle tree, by tracking which keys are updated during the build. An existing tree stays in use until
    /// the build ends.
    /// </summary>
    internal void BeginBuilding(int partition)
    {
        var tree = _partitions[partition];
        lock (tree)
        {
            tree.DirtyKeys = [];
        }
    }

    /// <summary>Blocks new updates of a partition until <see cref="FinishTreeBuild"/>, and waits for those in flight.</summary>
    /// <returns>The keys that were updated since the build began.</returns>
    internal async Task<IReadOnlyCollection<Key>> BlockUpdatesAsync(int partition)
    {
        var tree = _partitions[partition];
        Task drained;
        lock (tree)
        {
            tree.UpdatesUnblocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
            tree.InFlightUpdatesDrained = new(TaskCreationOptions.RunContinuationsAsynchronously);
            drained = tree.UpdatesInFlight == 0 ? Task.CompletedTask : tree.InFlightUpdatesDrained.Task;
        }

        await drained;
        return tree.DirtyKeys!;
    }

    /// <summary>
    /// Builds a partition's Merkle tree from the records that a scan has found, and lets blocked record updates continue. If
    /// <paramref name="scannedRecords"/> is null, the scan has failed, and the partition is left without a tree.
    /// </summary>
    internal void FinishTreeBuild(int partition, IReadOnlyDictionary<Key, RecordSummary>? scannedRecords)
    {
        var tree = _partitions[partition];
        var built = scannedRecords is null ? null : new MutableHashTree();
        var expiries = new ExpiryCounts();
        foreach (var (key, summary) in scannedRecords ?? ReadOnlyDictionary<Key, RecordSummary>.Empty)
        {
            built?.ApplyRecordChange(key, before: 0, summary.Digest);
            expiries.OnExpiryChanged(0, summary.ExpiresAtMs);
        }

        TaskCompletionSource? unblocked;
        lock (tree)
        {
            unblocked = tree.UpdatesUnblocked;
            tree.Tree = built;
            tree.Expiries = expiries;
            tree.DirtyKeys = null;
            tree.UpdatesUnblocked = null;
            tree.InFlightUpdatesDrained = null;
        }

        unblocked?.TrySetResult();
    }

    private sealed class PartitionTree
    {
        public MutableHashTree? Tree { get; set; }

        public ExpiryCounts Expiries { get; set; } = new();

        /// <summary>The number of updates in flight.</summary>
        public int UpdatesInFlight { get; set; }

        /// <summary>The keys updated during the current build; null if no build is running.</summary>
        public HashSet<Key>? DirtyKeys { get; set; }

        /// <summary>
        /// Completes when the build of the partition's Merkle tree stops blocking record updates; null while updates are not blocked.
        /// </summary>
        public TaskCompletionSource? UpdatesUnblocked { get; set; }

        /// <summary>Completes when no update is in flight any more; null unless updates are blocked.</summary>
        public TaskCompletionSource? InFlightUpdatesDrained { get; set; }

        /// <summary>
        /// Counts an update as ended, and wakes a build that waits for the last one. The caller holds the lock, which is safe because the
        /// build continues asynchronously.
        /// </summary>
        public void OnUpdateEnded()
        {
            UpdatesInFlight--;
            if (UpdatesInFlight == 0)
            {
                InFlightUpdatesDrained?.TrySetResult();
            }
        }
    }
}
