using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Storage.Counts;

/// <summary>
/// The record counts of a store, updated with each change. They are immutable, so that a transaction can start from the committed counts
/// and discard its own on rollback.
/// </summary>
/// <param name="LiveKeys">Records with at least one value.</param>
/// <param name="Conflicts">Live records with more than one sibling.</param>
/// <param name="Tombstones">Records whose values are all deleted.</param>
internal sealed record RecordCounts(long LiveKeys, long Conflicts, long Tombstones)
{
    public static readonly RecordCounts None = new(0, 0, 0);

    /// <summary>Returns the counts after one record has changed. Null means that the record does not exist.</summary>
    public RecordCounts WithRecordChange(StoredRecord? before, StoredRecord? after)
    {
        var live = OneIfLive(after) - OneIfLive(before);
        var conflicts = OneIfConflict(after) - OneIfConflict(before);
        var tombstones = OneIfTombstone(after) - OneIfTombstone(before);
        return live == 0 && conflicts == 0 && tombstones == 0
            ? this
            : new(LiveKeys + live, Conflicts + conflicts, Tombstones + tombstones);
    }

    /// <summary>Returns the counts after a corrupt record is removed.</summary>
    /// <param name="siblings">The number of values according to the record's database row (0 for a tombstone); null if there was no
    /// row, and negative if the row was not counted.</param>
    public RecordCounts WithCorruptRecordRemoved(long? siblings) => siblings switch
    {
        null or < 0 => this,
        0 => this with { Tombstones = Tombstones - 1 },
        1 => this with { LiveKeys = LiveKeys - 1 },
        _ => this with { LiveKeys = LiveKeys - 1, Conflicts = Conflicts - 1 },
    };

    /// <summary>Converts the counts to the statistics that <see cref="IRecordStore"/> reports.</summary>
    public StoreStatistics ToStatistics(HintCounts hints, long sizeBytes) => new(LiveKeys, Conflicts, Tombstones, hints.Total, sizeBytes);

    private static int OneIfLive(StoredRecord? record) => record is { Versions.IsLive: true } ? 1 : 0;

    private static int OneIfConflict(StoredRecord? record) => record is { Versions.Siblings.Length: > 1 } ? 1 : 0;

    private static int OneIfTombstone(StoredRecord? record) => record is { Versions.IsTombstone: true } ? 1 : 0;
}
