using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Storage;

namespace DaprDynamo.Simulation.Disks;

/// <summary>
/// One machine's disk. Its data survives process crashes until the disk is replaced. It can temporarily be slow, full, stalled or failing,
/// and individual records can become corrupt.
/// </summary>
internal sealed class SimulatedDisk(PartitionSpace space, Random random, DiskOptions options, DiskCounts counts)
{
    // The placeholder owner ID that marks an entry in the set of corrupt entries as one of the node's own records. An entry for a corrupt
    // hint has the ID of the node that the hint is meant for.
    private const string OwnRecordOwnerId = "";

    private readonly HashSet<(string Owner, Key Key)> _corrupt = [];
    private readonly SortedSet<string> _metadataNames = new(StringComparer.Ordinal);

    internal DiskOptions Options => options;

    internal DiskCounts Counts => counts;

    internal Random Random => random;

    internal MemoryRecordStore DurableStore { get; private set; } = NewStore(space, random);

    /// <summary>
    /// How many times the node started a new storage generation, the identity of its data that keeps new dots distinct from old ones.
    /// </summary>
    internal int StorageGenerationsStarted { get; private set; }

    internal bool IsFull { get; set; }

    /// <summary>Whether a full disk still has the store's reserve, which changes of Paxos registers may use.</summary>
    internal bool HasReserve { get; set; } = options.HasReserve;

    /// <summary>Whether the disk is stalled: no write is synced or acknowledged, but reads still work.</summary>
    internal bool IsStalled { get; set; }

    /// <summary>Whether every write fails with an I/O error. Reads still work.</summary>
    internal bool AreWritesFailing { get; set; }

    /// <summary>Whether scans, which read a page of records, fail with an I/O error.</summary>
    internal bool AreScansFailing { get; set; }

    /// <summary>Whether the store rejects the scrub's reads of records as overloaded.</summary>
    internal bool IsScrubBusy { get; set; }

    /// <summary>Whether the store drops its indexes of values and builds none, so that it must scan for every filter.</summary>
    internal bool RefusesValueIndexes { get; set; }

    /// <summary>Whether the store's index is unavailable, as after an upgrade or its corruption.</summary>
    internal bool IsBuildingIndex { get; set; }

    /// <summary>A partition whose due keys, or without an index its records, lie on a bad sector; null for none.</summary>
    internal int? UnreadablePartition { get; set; }

    /// <summary>A partition in which no register or record can be changed, as if a page of its table were corrupt; null for none.</summary>
    internal int? PartitionWithFailingChanges { get; set; }

    /// <summary>The extra latency of every read and sync.</summary>
    internal TimeSpan ExtraLatency { get; set; }

    /// <summary>A key whose receipts have used up their share of the store; null for none.</summary>
    internal Key? KeyWithoutSpaceForReceipts { get; set; }

    /// <summary>Lookups of receipts wait for this task, as for a page that is slow to read.</summary>
    internal Task ReceiptGate { get; set; } = Task.CompletedTask;

    /// <summary>Queries for due keys wait for this task, which holds a sweep at its start.</summary>
    internal Task DueKeysGate { get; set; } = Task.CompletedTask;

    /// <summary>A callback that runs once, when the next write starts waiting for its disk sync.</summary>
    internal Action? OnNextWriteQueued { get; set; }

    /// <summary>Called with the owner, key and content of each hint that is deleted.</summary>
    internal Action<string, Key, StoredRecord>? HintRemoved { get; set; }

    /// <summary>Called with the key and content of each record that is deleted.</summary>
    internal Action<Key, StoredRecord>? RecordRemoved { get; set; }

    /// <summary>Called with each record that is written.</summary>
    internal Action<Key, DottedVersionVectorSet>? RecordStored { get; set; }

    /// <summary>Called with each hint that is written.</summary>
    internal Action<Key, DottedVersionVectorSet>? HintStored { get; set; }

    /// <summary>Called whenever a key's Paxos register is updated, with the key's stored state before and after the update.</summary>
    internal Action<Key, StoredKey, StoredKey>? RegisterChanged { get; set; }

    /// <summary>
    /// Called with a key and null when its record becomes corrupt, and with the key and the new record when it is repaired.
    /// </summary>
    internal Action<Key, DottedVersionVectorSet?>? CorruptionChanged { get; set; }

    /// <summary>Replaces the disk with an empty one.</summary>
    /// <param name="keepGeneration">Injects a bug: the new disk reuses the storage generation of the old one.</param>
    internal void ReplaceWithEmptyDisk(bool keepGeneration = false)
    {
        DurableStore = keepGeneration ? new MemoryRecordStore(space, DurableStore.StorageGeneration) : NewStore(space, random);
        _corrupt.Clear();
    }

    /// <summary>Injects a bug: deletes all hints.</summary>
    internal void DropHints()
    {
        foreach (var ownerId in StoredPages.OwnersOf(DurableStore))
        {
            foreach (var hint in StoredPages.HintsFor(DurableStore, ownerId))
            {
                StoredPages.ResultOf(DurableStore.ChangeHintAsync(ownerId, hint.Key, _ => null, CancellationToken.None));
            }
        }
    }

    /// <summary>Injects a bug: deletes all Paxos registers.</summary>
    internal void DropRegisters()
    {
        foreach (var (key, _) in Enumerable.Range(0, space.Count).SelectMany(partition => StoredPages.RegistersOf(DurableStore, partition)))
        {
            StoredPages.ResultOf(DurableStore.ChangeRegisterAsync(key, held => held with { Register = null }, CancellationToken.None));
        }
    }

    /// <summary>Injects a bug: deletes the records of some partitions without checking that other replicas hold them.</summary>
    internal void DropRecords(Func<int, bool> isDropped)
    {
        foreach (var partition in Enumerable.Range(0, space.Count).Where(isDropped))
        {
            foreach (var (key, _) in StoredPages.RecordsOf(DurableStore, partition))
            {
                StoredPages.ResultOf(DurableStore.ChangeAsync(key, _ => null, CancellationToken.None));
            }
        }
    }

    /// <summary>Takes a snapshot of the disk's contents.</summary>
    internal MemoryRecordStore TakeSnapshot()
    {
        var copy = new MemoryRecordStore(space, DurableStore.StorageGeneration);
        for (var partition = 0; partition < space.Count; partition++)
        {
            foreach (var (key, record) in StoredPages.RecordsOf(DurableStore, partition))
            {
                StoredPages.ResultOf(copy.ChangeAsync(key, _ => record, CancellationToken.None));
            }

            foreach (var (key, register) in StoredPages.RegistersOf(DurableStore, partition))
            {
                StoredPages.ResultOf(copy.ChangeRegisterAsync(key, held => held with { Register = register }, CancellationToken.None));
            }
        }

        _ = copy.Receipts.AddAsync(StoredPages.ReceiptsOf(DurableStore), CancellationToken.None).AsTask();
        foreach (var ownerId in StoredPages.OwnersOf(DurableStore))
        {
            foreach (var hint in StoredPages.HintsFor(DurableStore, ownerId))
            {
                StoredPages.ResultOf(copy.ChangeHintAsync(ownerId, hint.Key, _ => hint.Record, CancellationToken.None));
            }
        }

        foreach (var name in _metadataNames)
        {
            if (StoredPages.ResultOf(DurableStore.ReadMetadataAsync(name, CancellationToken.None)) is { } value)
            {
                _ = copy.WriteMetadataAsync(name, value, CancellationToken.None).AsTask();
            }
        }

        return copy;
    }

    /// <summary>Rolls the disk back to a snapshot.</summary>
    internal void Restore(MemoryRecordStore copy)
    {
        DurableStore = copy;
        _corrupt.Clear();
    }

    internal ValueTask WriteMetadataAsync(string name, ReadOnlyMemory<byte> value)
    {
        _metadataNames.Add(name);
        return DurableStore.WriteMetadataAsync(name, value, CancellationToken.None);
    }

    internal void ChangeGeneration(ulong generation)
    {
        StorageGenerationsStarted++;
        _ = DurableStore.SetStorageGenerationAsync(generation, CancellationToken.None).AsTask();
    }

    internal void Corrupt(string? ownerId, Key key)
    {
        if (_corrupt.Add((ownerId ?? OwnRecordOwnerId, key)) && ownerId is null)
        {
            CorruptionChanged?.Invoke(key, null);
        }
    }

    /// <summary>Corrupts a Paxos register. Reads report it as corrupt until it is overwritten.</summary>
    internal void CorruptRegister(Key key) =>
        StoredPages.ResultOf(
            DurableStore.ChangeRegisterAsync(key, held => held with { Register = StoredRegister.Corrupt }, CancellationToken.None));

    /// <summary>Whether a record or hint is corrupt.</summary>
    internal bool IsCorrupt(string? ownerId, Key key) => _corrupt.Count > 0 && _corrupt.Contains((ownerId ?? OwnRecordOwnerId, key));

    /// <summary>Whether the key's own record or its Paxos register is corrupt.</summary>
    internal bool HasCorruptCopyOf(Key key) => IsCorrupt(ownerId: null, key)
        || StoredPages.ResultOf(DurableStore.ReadRegisterAsync(key, CancellationToken.None)) is { Bytes.IsEmpty: true };

    /// <summary>Clears the corruption of a record or hint that is being overwritten or deleted.</summary>
    internal void ClearCorruption(string? ownerId, Key key)
    {
        counts.CorruptionsRepaired++;
        _corrupt.Remove((ownerId ?? OwnRecordOwnerId, key));
    }

    internal void ThrowIfCorrupt(string? ownerId, Key key)
    {
        if (IsCorrupt(ownerId, key))
        {
            counts.CorruptionsFound++;
            throw new StoreCorruptException("A record on the simulated disk is not what was written.") { Key = key };
        }
    }

    /// <summary>
    /// Wraps an update of a stored record so that it sometimes runs twice, as in a retried transaction, and fails if it writes to a full
    /// disk.
    /// </summary>
    internal RecordChange WithFaults(RecordChange change) => current =>
    {
        if (random.Chance(options.RepeatProbability))
        {
            change(current);
        }

        var after = change(current);
        if (IsFull && after is not null && !ReferenceEquals(after, current))
        {
            throw CreateFullException();
        }

        return after;
    };

    /// <summary>
    /// Wraps an update of a Paxos register so that it sometimes runs twice, as in a retried transaction, and fails if it writes to a full
    /// disk.
    /// </summary>
    internal RegisterChange WithFaults(RegisterChange change) => current =>
    {
        if (random.Chance(options.RepeatProbability))
        {
            change(current);
        }

        var after = change(current);
        return IsFull && !HasReserve && !IsRemovalOrNothing(current.Record, after.Record, current.Register, after.Register)
            ? throw CreateFullException()
            : after;
    };

    /// <summary>Injects a bug: wraps an update of a Paxos register so that it does not see the previously accepted proposal.</summary>
    internal static RegisterChange WithoutAcceptedProposal(RegisterChange change) => current =>
    {
        if (current.Register is not { Bytes.IsEmpty: false } register)
        {
            return change(current);
        }

        var withoutProposal = RegisterCodec.Decode(register.Bytes) with { Accepted = null };
        return change(current with { Register = new(RegisterCodec.Encode(withoutProposal)) });
    };

    /// <summary>
    /// Wraps an update of a Paxos register so that observers are notified of it, and of its effect on the key's stored record.
    /// </summary>
    internal RegisterChange WithObservers(Key key, RegisterChange change) => current =>
    {
        if (space.PartitionOf(key) == PartitionWithFailingChanges)
        {
            throw new StoreCorruptException("A page of the simulated disk is corrupt.");
        }

        var after = change(current);
        RegisterChanged?.Invoke(key, current, after);
        NotifyObservers(key, current.Record, after.Record, RecordStored, RecordRemoved);
        return after;
    };

    /// <summary>Wraps an update of a stored record so that observers are notified when the record is written or deleted.</summary>
    internal RecordChange WithObservers(Key key, RecordChange change) => current =>
    {
        var after = change(current);
        NotifyObservers(key, current, after, RecordStored, RecordRemoved);
        return after;
    };

    /// <summary>Wraps an update of a hint so that observers are notified when the hint is written or deleted.</summary>
    internal RecordChange WithObservers(string ownerId, Key key, RecordChange change) => current =>
    {
        var after = change(current);
        NotifyObservers(key, current, after, HintStored, (_, removed) => HintRemoved?.Invoke(ownerId, key, removed));
        return after;
    };

    internal StoreFullException CreateFullException()
    {
        counts.RejectedFull++;
        return new StoreFullException("The simulated disk is full.");
    }

    private static void NotifyObservers(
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
        (recordAfter is null || ReferenceEquals(record, recordAfter))
            && (registerAfter is null || ReferenceEquals(register, registerAfter));

    private static MemoryRecordStore NewStore(PartitionSpace space, Random random) =>
        new(space, generation: (ulong)random.NextInt64(1, long.MaxValue));
}
