using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Storage;

namespace DaprDynamo.Simulation.Disks;

/// <summary>
/// One machine's disk: what is written to it outlives the machine's processes, until the disk itself is lost. It may be
/// slow, full, stalled or failing for a while, and single records on it may rot.
/// </summary>
internal sealed class SimulatedDisk(PartitionSpace space, Random random, DiskOptions options, DiskCounts counts)
{
    // An owner of none: what rots is the node's own record.
    private const string Own = "";

    private readonly HashSet<(string Owner, Key Key)> _rotten = [];
    private readonly SortedSet<string> _metadataNames = new(StringComparer.Ordinal);

    internal DiskOptions Options => options;

    internal DiskCounts Counts => counts;

    internal Random Random => random;

    internal MemoryRecordStore Durable { get; private set; } = NewStore(space, random);

    /// <summary>How often the node took another generation than the disk came with.</summary>
    internal int GenerationsRenewed { get; private set; }

    internal bool IsFull { get; set; }

    /// <summary>While set, no sync completes. Reads continue.</summary>
    internal bool IsStalled { get; set; }

    /// <summary>While set, every change fails with an I/O error. Reads continue.</summary>
    internal bool IsFailing { get; set; }

    /// <summary>While set, reading a page of records fails with an I/O error.</summary>
    internal bool IsUnreadable { get; set; }

    /// <summary>Added to every read and sync.</summary>
    internal TimeSpan Slowness { get; set; }

    /// <summary>Called once, when the next change begins to wait for its sync.</summary>
    internal Action? NextChangeWaits { get; set; }

    /// <summary>Told of each hint that is removed: its owner, its key, and what it said.</summary>
    internal Action<string, Key, StoredRecord>? HintRemoved { get; set; }

    /// <summary>Told of each record that is removed, and what it said.</summary>
    internal Action<Key, StoredRecord>? RecordRemoved { get; set; }

    /// <summary>Called with each record that is written.</summary>
    internal Action<Key, DottedVersionVectorSet>? RecordStored { get; set; }

    /// <summary>Called with each hint that is written.</summary>
    internal Action<Key, DottedVersionVectorSet>? HintStored { get; set; }

    /// <summary>Told of each change of a register: what the disk held for its key before, and after.</summary>
    internal Action<Key, StoredKey, StoredKey>? RegisterChanged { get; set; }

    /// <summary>Told of each record that has rotted, and, with what was written in its place, when it is mended.</summary>
    internal Action<Key, DottedVersionVectorSet?>? RotChanged { get; set; }

    /// <summary>Puts an empty disk in the old one's place.</summary>
    /// <param name="keepGeneration">A mistake: the new disk goes by the old one's name.</param>
    internal void Replace(bool keepGeneration = false)
    {
        Durable = keepGeneration ? new MemoryRecordStore(space, Durable.Generation) : NewStore(space, random);
        _rotten.Clear();
    }

    /// <summary>A mistake: the records are kept, the hints are not.</summary>
    internal void DropHints()
    {
        foreach (var ownerId in StoredPages.OwnersOf(Durable))
        {
            foreach (var hint in StoredPages.HintsFor(Durable, ownerId))
            {
                StoredPages.Now(Durable.ChangeHintAsync(ownerId, hint.Key, _ => null, CancellationToken.None));
            }
        }
    }

    /// <summary>A mistake: the records are kept, what stands beside them is not.</summary>
    internal void DropRegisters()
    {
        foreach (var (key, _) in Enumerable.Range(0, space.Count).SelectMany(partition => StoredPages.RegistersOf(Durable, partition)))
        {
            StoredPages.Now(Durable.ChangeRegisterAsync(key, held => held with { Register = null }, CancellationToken.None));
        }
    }

    /// <summary>A mistake: the records of some partitions are gone, though nobody asked who else holds them.</summary>
    internal void DropRecords(Func<int, bool> isDropped)
    {
        foreach (var partition in Enumerable.Range(0, space.Count).Where(isDropped))
        {
            foreach (var (key, _) in StoredPages.RecordsOf(Durable, partition))
            {
                StoredPages.Now(Durable.ChangeAsync(key, _ => null, CancellationToken.None));
            }
        }
    }

    /// <summary>A copy of all that is on the disk.</summary>
    internal MemoryRecordStore Copy()
    {
        var copy = new MemoryRecordStore(space, Durable.Generation);
        for (var partition = 0; partition < space.Count; partition++)
        {
            foreach (var (key, record) in StoredPages.RecordsOf(Durable, partition))
            {
                StoredPages.Now(copy.ChangeAsync(key, _ => record, CancellationToken.None));
            }

            foreach (var (key, register) in StoredPages.RegistersOf(Durable, partition))
            {
                StoredPages.Now(copy.ChangeRegisterAsync(key, held => held with { Register = register }, CancellationToken.None));
            }
        }

        _ = copy.Receipts.AddAsync(StoredPages.ReceiptsOf(Durable), CancellationToken.None).AsTask();
        foreach (var ownerId in StoredPages.OwnersOf(Durable))
        {
            foreach (var hint in StoredPages.HintsFor(Durable, ownerId))
            {
                StoredPages.Now(copy.ChangeHintAsync(ownerId, hint.Key, _ => hint.Record, CancellationToken.None));
            }
        }

        foreach (var name in _metadataNames)
        {
            if (StoredPages.Now(Durable.ReadMetadataAsync(name, CancellationToken.None)) is { } value)
            {
                _ = copy.WriteMetadataAsync(name, value, CancellationToken.None).AsTask();
            }
        }

        return copy;
    }

    /// <summary>Puts an older copy in the place of what is on the disk.</summary>
    internal void PutBack(MemoryRecordStore copy)
    {
        Durable = copy;
        _rotten.Clear();
    }

    internal ValueTask WriteMetadataAsync(string name, ReadOnlyMemory<byte> value)
    {
        _metadataNames.Add(name);
        return Durable.WriteMetadataAsync(name, value, CancellationToken.None);
    }

    internal void ChangeGeneration(ulong generation)
    {
        GenerationsRenewed++;
        _ = Durable.ChangeGenerationAsync(generation, CancellationToken.None).AsTask();
    }

    internal void Rot(string? ownerId, Key key)
    {
        if (_rotten.Add((ownerId ?? Own, key)) && ownerId is null)
        {
            RotChanged?.Invoke(key, null);
        }
    }

    /// <summary>Lets a register rot: whoever reads it finds that it is damaged, until another takes its place.</summary>
    internal void RotRegister(Key key) =>
        StoredPages.Now(Durable.ChangeRegisterAsync(key, held => held with { Register = StoredRegister.Damaged }, CancellationToken.None));

    /// <summary>Whether a record can no longer be read.</summary>
    internal bool IsRotten(string? ownerId, Key key) => _rotten.Count > 0 && _rotten.Contains((ownerId ?? Own, key));

    /// <summary>Another record is written in the place of one that has rotted, or none.</summary>
    internal void Mend(string? ownerId, Key key)
    {
        counts.DamageRepaired++;
        _rotten.Remove((ownerId ?? Own, key));
    }

    internal void RequireSound(string? ownerId, Key key)
    {
        if (IsRotten(ownerId, key))
        {
            counts.DamageFound++;
            throw new StoreDamagedException("A record on the simulated disk is not what was written.") { Key = key };
        }
    }

    /// <summary>The change as the disk carries it out: refused when the disk is full and it would write.</summary>
    internal RecordChange Guarded(RecordChange change) => current =>
    {
        if (random.Chance(options.RepeatProbability))
        {
            change(current);
        }

        var after = change(current);
        if (IsFull && after is not null && !ReferenceEquals(after, current))
        {
            throw Full();
        }

        return after;
    };

    /// <summary>The same for a change of a register.</summary>
    internal RegisterChange Guarded(RegisterChange change) => current =>
    {
        if (random.Chance(options.RepeatProbability))
        {
            change(current);
        }

        var after = change(current);
        return IsFull && !IsRemovalOrNothing(current.Record, after.Record, current.Register, after.Register) ? throw Full() : after;
    };

    /// <summary>A mistake: the change finds no proposal that was accepted before.</summary>
    internal static RegisterChange WithoutOpen(RegisterChange change) => current => change(current.Register is { Bytes.IsEmpty: false } register
        ? current with { Register = new(RegisterCodec.Encode(RegisterCodec.Decode(register.Bytes) with { Accepted = null })) }
        : current);

    /// <summary>The change of a register, with word of it, and of the record's removal.</summary>
    internal RegisterChange Watched(Key key, RegisterChange change) => current =>
    {
        var after = change(current);
        RegisterChanged?.Invoke(key, current, after);
        Report(key, current.Record, after.Record, RecordStored, RecordRemoved);
        return after;
    };

    /// <summary>The change of a record, with word of its removal.</summary>
    internal RecordChange Watched(Key key, RecordChange change) => current =>
    {
        var after = change(current);
        Report(key, current, after, RecordStored, RecordRemoved);
        return after;
    };

    /// <summary>The change of a hint, with word of its removal.</summary>
    internal RecordChange Watched(string ownerId, Key key, RecordChange change) => current =>
    {
        var after = change(current);
        Report(key, current, after, HintStored, (_, removed) => HintRemoved?.Invoke(ownerId, key, removed));
        return after;
    };

    internal StoreFullException Full()
    {
        counts.RefusedFull++;
        return new StoreFullException("The simulated disk is full.");
    }

    private static void Report(
        Key key, StoredRecord? before, StoredRecord? after, Action<Key, DottedVersionVectorSet>? stored, Action<Key, StoredRecord>? removed)
    {
        if (after is not null && !ReferenceEquals(before, after))
        {
            stored?.Invoke(key, after.Versions);
        }
        else if (after is null && before is not null)
        {
            removed?.Invoke(key, before);
        }
    }

    private static bool IsRemovalOrNothing(object? record, object? recordAfter, object? register, object? registerAfter) =>
        (recordAfter is null || ReferenceEquals(record, recordAfter)) && (registerAfter is null || ReferenceEquals(register, registerAfter));

    private static MemoryRecordStore NewStore(PartitionSpace space, Random random) => new(space, generation: (ulong)random.NextInt64(1, long.MaxValue));
}
