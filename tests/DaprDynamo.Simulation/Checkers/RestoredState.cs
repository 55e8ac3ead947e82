using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Clients;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// What the replicas still knew immediately after several of them were restored from snapshots. The restore itself can erase every copy of
/// a write or delete. The cluster must keep all others.
/// </summary>
/// <param name="At">The time of the restore.</param>
/// <param name="Records">The merge of each key's records on its replicas.</param>
/// <param name="Reaped">The contexts of the reaped tombstones whose values must not return: see <see cref="Runs.RestoreMonitor"/>.</param>
internal sealed record RestoredState(
    TimeSpan At, IReadOnlyDictionary<Key, DottedVersionVectorSet> Records, IReadOnlyDictionary<Key, VersionVector> Reaped)
{
    internal bool HasErased(KnownWrite write) => write.Entry.InvokedAt <= At && !RecordOf(write.Key).Context.Contains(write.Dot);

    /// <summary>Whether the restore has erased all evidence that a value was deleted.</summary>
    internal bool HasUndone(HistoryEntry delete, Dot deleted)
    {
        var record = RecordOf(delete.Key);
        var isStoredAsDeleted = record.Context.Contains(deleted) && record.Siblings.All(sibling => sibling.Dot != deleted);
        return delete.InvokedAt <= At && !isStoredAsDeleted && !IsReaped(delete.Key, deleted);
    }

    internal bool IsReaped(Key key, Dot dot) => Reaped.GetValueOrDefault(key, VersionVector.Empty).Contains(dot);

    private DottedVersionVectorSet RecordOf(Key key) => Records.GetValueOrDefault(key, DottedVersionVectorSet.Empty);
}
