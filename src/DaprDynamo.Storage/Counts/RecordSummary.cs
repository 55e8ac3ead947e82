using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Counts;

/// <summary>One entry that a record has in the index of keys that need background work; see <see cref="DueKey"/>.</summary>
internal readonly record struct DueTime(DueKind Kind, long AtMs, bool EndsRecord)
{
    /// <summary>The entry of a key whose register is listed as <see cref="DueKind.Register"/>.</summary>
    public static readonly DueTime OfRegister = new(DueKind.Register, AtMs: 0, EndsRecord: false);

    /// <summary>Returns a record's entries, earliest first.</summary>
    public static ImmutableArray<DueTime> AllOf(StoredRecord? record) => record?.Versions switch
    {
        { IsTombstone: true } => [new(DueKind.Deletion, record.ChangedAtMs, EndsRecord: true)],
        null or { EarliestExpiresAtMs: 0 } => [],
        { Siblings: [var only] } => [new(KindOf(only.IsValueDropped), only.ExpiresAtMs, EndsRecord: true)],
        var versions =>
        [
            .. from sibling in versions.Siblings
               where sibling.ExpiresAtMs != 0
               group sibling.IsValueDropped by sibling.ExpiresAtMs into areDropped
               orderby areDropped.Key
               select new DueTime(KindOf(!areDropped.Contains(false)), areDropped.Key, areDropped.Key == versions.ExpiresAtMs),
        ],
    };

    public DueKey For(Key key) => new(AtMs, key, EndsRecord);

    private static DueKind KindOf(bool isDropped) => isDropped ? DueKind.DroppedValue : DueKind.Expiry;
}

/// <summary>Everything that <see cref="IRecordIndex"/> derives from one record.</summary>
/// <param name="Digest">See <see cref="RecordDigest"/>.</param>
/// <param name="DueTimes">The result of <see cref="DueTime.AllOf"/>.</param>
internal readonly record struct RecordSummary(ulong Digest, ImmutableArray<DueTime> DueTimes)
{
    /// <summary>The summary of a key without a record.</summary>
    public static readonly RecordSummary None = new(Digest: 0, []);

    /// <summary>The entry after whose grace period the record is reaped; null if a value never expires.</summary>
    public DueTime? End => DueTimes is [.., { EndsRecord: true } last] ? last : null;

    public static RecordSummary Of(Key key, StoredRecord? record) =>
        record is null ? None : new(RecordDigest.Of(key, record.Versions), DueTime.AllOf(record));

    public bool Equals(RecordSummary other) => Digest == other.Digest && DueTimes.AsSpan().SequenceEqual(other.DueTimes.AsSpan());

    public override int GetHashCode() => Digest.GetHashCode();
}
