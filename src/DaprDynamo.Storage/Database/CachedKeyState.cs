using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage.Counts;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// What a cache or memtable knows about a key's stored record and its Paxos register. Each of the two is either present, known to be
/// absent, or unknown. An unknown one must be looked up in the next storage layer, and finally in the database.
/// </summary>
internal readonly record struct CachedKeyState
{
    // A sentinel that means "the key is known to have no record". It is needed because a null field means "unknown".
    private static readonly StoredRecord AbsentRecordSentinel = new(DottedVersionVectorSet.Empty, ActorEpoch: 0, ChangedAtMs: 0);
    private static readonly StoredRegister AbsentRegisterSentinel = new(ReadOnlyMemory<byte>.Empty);

    private readonly StoredRecord? _record;
    private readonly StoredRegister? _register;

    private CachedKeyState(StoredRecord? record, StoredRegister? register)
    {
        _record = record;
        _register = register;
    }

    /// <summary>
    /// Whether this entry says what the key's stored record is, or that the key has none. If false, look in the next storage layer.
    /// </summary>
    public bool IsRecordCached => _record is not null;

    /// <summary>
    /// The key's stored record; null if the key has none, or if this entry does not cover it (see <see cref="IsRecordCached"/>).
    /// </summary>
    public StoredRecord? Record => ReferenceEquals(_record, AbsentRecordSentinel) ? null : _record;

    /// <summary>Whether this entry has a record with at least one value.</summary>
    public bool HasValue => _record is { Versions.IsLive: true };

    /// <summary>
    /// Whether this entry says what the key's Paxos register is, or that the key has none. If false, look in the next storage layer.
    /// </summary>
    public bool IsRegisterCached => _register is not null;

    /// <summary>
    /// The key's Paxos register; null if the key has none, or if this entry does not cover it (see <see cref="IsRegisterCached"/>).
    /// </summary>
    public StoredRegister? Register => ReferenceEquals(_register, AbsentRegisterSentinel) ? null : _register;

    /// <summary>The combined size of the key's values and its Paxos state, in bytes.</summary>
    public long SizeBytes => (_record?.Versions.ValuesSizeBytes ?? 0) + (_register?.Bytes.Length ?? 0);

    /// <summary>Whether the entry writes or removes a register, or removes the record that a register may belong to.</summary>
    public bool MayChangeRegisterIndex => IsRegisterCached || (IsRecordCached && Record is null);

    public static CachedKeyState Of(StoredRecord? record) => new(record ?? AbsentRecordSentinel, register: null);

    public static CachedKeyState Of(StoredRegister? register) => new(record: null, register ?? AbsentRegisterSentinel);

    public RecordSummary SummaryFor(Key key) => RecordSummary.Of(key, Record);

    /// <summary>Returns the due times that the key may have: those of its register for that kind, else those of its record.</summary>
    public ImmutableArray<DueTime> ListDueTimes(DueKind kind)
    {
        if (kind != DueKind.Register)
        {
            return DueTime.AllOf(Record);
        }

        var isListed = IsRegisterCached ? Register?.IsUnsettled(hasRecord: Record is not null) == true : MayChangeRegisterIndex;
        return isListed ? [DueTime.OfRegister] : [];
    }

    /// <summary>Summarizes this entry's record for a listing. The result has no siblings if the key has no value.</summary>
    public ListedKey ToListedKey(Key key) =>
        ListedKey.Of(key, _record?.Versions ?? DottedVersionVectorSet.Empty, _record?.ChangedAtMs ?? 0);

    /// <summary>
    /// Combines this entry with an older one for the same key. The stored record and the Paxos state each come from this entry if it knows
    /// them, and otherwise from the older one.
    /// </summary>
    public CachedKeyState OverlayOn(CachedKeyState older) => new(_record ?? older._record, _register ?? older._register);

    /// <summary>Returns the parts of this entry that another one does not know.</summary>
    public CachedKeyState Without(CachedKeyState known) =>
        new(known.IsRecordCached ? null : _record, known.IsRegisterCached ? null : _register);
}
