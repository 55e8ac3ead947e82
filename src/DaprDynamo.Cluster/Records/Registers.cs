using System.Buffers.Binary;
using System.Collections.Concurrent;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// What this node has promised and accepted: a register for each key that ever saw a decided operation.
/// <para>
/// A register may be dropped only together with the tombstone of its key, when all members have confirmed that there is neither an open
/// proposal nor an older value, and when each replica has closed its register. Not all drop theirs at the same moment, so the number of
/// the highest ballot that was dropped stays, for all keys together: a key without a register counts as having promised that. Whatever the replicas
/// that have forgotten decide next is then above all that the others remember.
/// </para>
/// </summary>
internal sealed class Registers
{
    private const string MetadataName = "ballots-dropped";

    private readonly IRecordStore _store;
    private readonly LocalRecords _records;
    private readonly AsyncSerializer _serializer = new();

    // With the newest proposal seen open. Changes of one key may be noted in another order than that in which they were made.
    private readonly ConcurrentDictionary<Key, ProposalId> _open = new();
    private ulong _droppedUpTo;
    private ulong _savedUpTo;

    private Registers(IRecordStore store, LocalRecords records, ulong droppedUpTo) =>
        (_store, _records, _droppedUpTo, _savedUpTo) = (store, records, droppedUpTo, droppedUpTo);

    /// <summary>No ballot has a higher number that the node has promised for keys whose register it has dropped.</summary>
    internal ulong DroppedUpTo => Volatile.Read(ref _droppedUpTo);

    /// <summary>The keys with a proposal that may be decided or not, as far as the node has looked since it started.</summary>
    internal ICollection<Key> Open => _open.IsEmpty ? [] : _open.Keys;

    internal static async Task<Registers> OpenAsync(IRecordStore store, LocalRecords records, CancellationToken cancellationToken) =>
        new(store, records, await store.ReadMetadataAsync(MetadataName, cancellationToken) is { } saved ? BinaryPrimitives.ReadUInt64LittleEndian(saved) : 0);

    /// <summary>Reads a key's register. Whoever needs the record too reads it after this.</summary>
    /// <exception cref="StoreDamagedException">It cannot be read: nobody knows what was promised.</exception>
    internal async ValueTask<Register> ReadAsync(Key key, CancellationToken cancellationToken)
    {
        var stored = await _store.ReadRegisterAsync(key, cancellationToken);
        try
        {
            return Of(key, stored);
        }
        catch (StoreDamagedException)
        {
            _records.Damaged.Add(key);
            throw;
        }
    }

    /// <summary>Reads one page of a partition's registers, as <see cref="IRecordStore.ReadRegistersAsync"/>; null for those that are damaged.</summary>
    internal async ValueTask<IReadOnlyList<KeyValuePair<Key, Register?>>> ReadPageAsync(int partition, Key? after, int limit, CancellationToken cancellationToken)
    {
        List<KeyValuePair<Key, Register?>> page =
            [.. (await _store.ReadRegistersAsync(partition, after, limit, cancellationToken)).Select(pair => KeyValuePair.Create(pair.Key, TryDecode(pair.Value)))];
        foreach (var (key, register) in page.Where(static pair => pair.Value is { Open: not null }))
        {
            TakeNote(key, register!);
        }

        return page;
    }

    /// <summary>
    /// Changes a register, never its record, and completes when that is on disk. One that is damaged fails the change; so does a damaged record,
    /// as nobody could tell then what the key holds.
    /// </summary>
    /// <returns>The register afterwards, and the record at that moment.</returns>
    /// <exception cref="StoreDamagedException">The register or the record cannot be read.</exception>
    internal async ValueTask<(Register Register, StoredRecord? Record)> ChangeAsync(Key key, Func<Register, StoredRecord?, Register> change)
    {
        var (register, isChanged) = (Register.Empty, false);
        try
        {
            var held = await _store.ChangeRegisterAsync(key, Changed, CancellationToken.None);
            TakeNote(key, register);
            if (isChanged)
            {
                _records.CountChange();
            }

            return (register, held.Record);
        }
        catch (StoreDamagedException damage) when (damage.Key is not null)
        {
            _records.Damaged.Add(key);
            throw;
        }

        StoredKey Changed(StoredKey current)
        {
            var before = Of(key, current.Register);
            register = change(before, current.Record);
            isChanged = !ReferenceEquals(register, before);
            return !isChanged ? current : current with { Register = ToStore(register) };
        }
    }

    /// <summary>Changes a register and the record beside it in one step; see <see cref="ChangeAsync"/>.</summary>
    internal async ValueTask<StoredRecord?> ChangeWithRecordAsync(Key key, Func<Register, StoredRecord?, (Register Register, StoredRecord? Record)> change)
    {
        var register = Register.Empty;
        var record = await _records.ChangeWithRegisterAsync(key, current =>
        {
            var before = Of(key, current.Register);
            (register, var after) = change(before, current.Record);
            return new(after, ReferenceEquals(register, before) ? current.Register : ToStore(register));
        });
        TakeNote(key, register);
        return record;
    }

    /// <summary>Takes in what another replica has promised and accepted.</summary>
    internal async ValueTask JoinAsync(Key key, Register other) => await ChangeAsync(key, (own, _) => own.Join(other) is var joined && joined == own ? own : joined);

    /// <summary>Writes down that registers are about to be dropped, or were by another replica, whose highest ballot had this number.</summary>
    internal Task RaiseDroppedUpToAsync(ulong number) => number <= Volatile.Read(ref _savedUpTo) ? Task.CompletedTask : _serializer.RunAsync(async () =>
    {
        if (number > _savedUpTo)
        {
            var bytes = new byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64LittleEndian(bytes, number);

            // In use before it is on disk: that only asks for higher ballots than needed.
            Volatile.Write(ref _droppedUpTo, Math.Max(number, _droppedUpTo));
            await _store.WriteMetadataAsync(MetadataName, bytes, CancellationToken.None);
            Volatile.Write(ref _savedUpTo, number);
        }

        return true;
    });

    /// <summary>The register in some bytes; of a key that has none, what the node must be taken to have promised.</summary>
    /// <exception cref="StoreDamagedException">They make no sense.</exception>
    internal Register Of(Key key, StoredRegister? stored) => stored is null
        ? Register.AfterDrop(DroppedUpTo)
        : TryDecode(stored) ?? throw new StoreDamagedException("A key's Paxos state is corrupt on this node's disk.") { Key = key };

    private void TakeNote(Key key, Register register)
    {
        if (register.Open is { Id: var id })
        {
            _open.AddOrUpdate(key, static (_, id) => id, static (_, noted, id) => noted > id ? noted : id, id);
        }
        else if (_open.TryGetValue(key, out var noted) && noted <= register.Decided)
        {
            _open.TryRemove(KeyValuePair.Create(key, noted));
        }
    }

    /// <summary>The register as it is stored.</summary>
    internal static StoredRegister ToStore(Register register) => new(RegisterCodec.Encode(register)) { Content = register };

    /// <summary>What the bytes say; null when they make no sense.</summary>
    internal static Register? TryDecode(StoredRegister stored)
    {
        try
        {
            return stored.Content ??= RegisterCodec.Decode(stored.Bytes);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }
}
