using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Clients;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// What the replicas still knew immediately after some of them were restored from snapshots. The restore itself can erase every copy of
/// a write or delete. The cluster must keep all others.
/// </summary>
/// <param name="At">The time of the restore.</param>
/// <param name="Records">The merge of each key's records on its replicas.</param>
/// <param name="Reaped">The contexts of the tombstones that were reaped before the restore.</param>
internal sealed record RestoredState(
    TimeSpan At, IReadOnlyDictionary<Key, DottedVersionVectorSet> Records, IReadOnlyDictionary<Key, VersionVector> Reaped)
{
    /// <summary>Whether the restored and the dead members are so many that they may have held all copies of a write.</summary>
    internal required bool HasHitWriteQuorum { get; init; }

    /// <summary>Whether an intact replica can prove the deletes of a key in <see cref="Reaped"/>. If not, its values may return.</summary>
    internal required Func<Key, bool> HasProof { get; init; }

    internal bool HasErased(KnownWrite write) =>
        HasHitWriteQuorum && write.Entry.InvokedAt <= At && !RecordOf(write.Key).Context.Contains(write.Dot);

    /// <summary>Whether the restore has erased all evidence that a value was deleted.</summary>
    internal bool HasUndone(HistoryEntry delete, Dot deleted)
    {
        var record = RecordOf(delete.Key);
        var isStoredAsDeleted = record.Context.Contains(deleted) && record.Siblings.All(sibling => sibling.Dot != deleted);
        var mayLackEvidence = IsReaped(delete.Key, deleted) ? !HasProof(delete.Key) : HasHitWriteQuorum;
        return delete.InvokedAt <= At && !isStoredAsDeleted && mayLackEvidence;
    }

    internal bool IsReaped(Key key, Dot dot) => Reaped.GetValueOrDefault(key, VersionVector.Empty).Contains(dot);

    private DottedVersionVectorSet RecordOf(Key key) => Records.GetValueOrDefault(key, DottedVersionVectorSet.Empty);
}
