using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Disks;

/// <summary>
/// The record store of one process, on top of its machine's disk. Changes are queued, written in order by group commit, and then
/// acknowledged. Reads see only committed changes, and a crash can lose queued ones.
/// </summary>
internal sealed partial class SimulatedStore(
    Simulator simulator,
    SimulatedProcess process,
    SimulatedDisk disk,
    string nodeId,
    InjectedBug bug = InjectedBug.None,
    Func<int, bool>? isPartitionHidden = null) : IRecordStore
{
    /// <summary>The name of the metadata that stands for the format that the previous release rejects.</summary>
    internal const string FinalUpgradeMark = "final upgrade";

    private static readonly TimeSpan StallPollInterval = TimeSpan.FromMilliseconds(100);

    private readonly List<PendingChange> _changesAwaitingSync = [];
    private readonly EarlyAcknowledgementBug _earlyWriteAcks = new(simulator, bug == InjectedBug.AcknowledgesBeforeSync);
    private readonly EarlyAcknowledgementBug _earlyPromiseAcks = new(simulator, bug == InjectedBug.PromisesBeforeSync);
    private readonly HintDeletionBug _hintDeletionBug = new(bug == InjectedBug.RemovesNewerHints);
    private readonly ExpiryResurrectionBug _resurrectionBug = new(bug == InjectedBug.UncoversWhatWasReplaced);
    private readonly FaultyPaxosReader _paxos = new(disk, bug);
    private bool _syncing;

    public ulong StorageGeneration => disk.DurableStore.StorageGeneration;

    public ValueTask<StoredRecord?> ReadAsync(Key key, CancellationToken cancellationToken) => Read(
        () =>
        {
            disk.Counts.RecordReads++;
            disk.ThrowIfCorrupt(null, key);
            return disk.DurableStore.ReadAsync(key, CancellationToken.None);
        },
        cancellationToken);

    public ValueTask<bool> IsFullAsync(CancellationToken cancellationToken) => ValueTask.FromResult(disk.IsFull);

    public ValueTask<bool> HasRecordAsync(Key key, CancellationToken cancellationToken) =>
        Read(() => disk.DurableStore.HasRecordAsync(key, CancellationToken.None), cancellationToken);

    public ValueTask<StoredRecord?> ChangeAsync(Key key, RecordChange change, CancellationToken cancellationToken) => Change(
        () =>
        {
            disk.ThrowIfCorrupt(null, key);
            var observed = disk.WithObservers(key, disk.WithFaults(_resurrectionBug.Wrap(key, change)));
            return disk.DurableStore.ChangeAsync(
                key,
                _earlyWriteAcks.WithUndo(observed, before => disk.DurableStore.ChangeAsync(key, _ => before, CancellationToken.None)),
                CancellationToken.None);
        },
        cancellationToken);

    public ValueTask<StoredKey> ChangeRegisterAsync(Key key, RegisterChange change, CancellationToken cancellationToken) => Change(
        () =>
        {
            disk.ThrowIfCorrupt(null, key);
            var altered = bug == InjectedBug.HidesOpenProposals ? SimulatedDisk.WithoutAcceptedProposal(change) : change;
            var observed = disk.WithObservers(key, disk.WithFaults(_resurrectionBug.Wrap(key, altered)));
            return disk.DurableStore.ChangeRegisterAsync(
                key,
                _earlyPromiseAcks.WithUndo(
                    observed, before => disk.DurableStore.ChangeRegisterAsync(key, _ => before, CancellationToken.None)),
                CancellationToken.None);
        },
        cancellationToken);

    public ValueTask<StoredRegister?> ReadRegisterAsync(Key key, CancellationToken cancellationToken) =>
        Read(() => disk.DurableStore.ReadRegisterAsync(key, CancellationToken.None), cancellationToken);

    public ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRegister>>> ReadRegistersAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken) =>
        // Hide the registers from the scrubber too, which would find the proposals a few seconds later.
        bug == InjectedBug.ForgetsPendingWritesOnRestart
            ? new([])
            : Read(() => disk.DurableStore.ReadRegistersAsync(partition, after, limit, CancellationToken.None), cancellationToken);

    public ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> ReadPageAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken, Action<Key>? onCorrupt = null) => Read(
        async () =>
        {
            if (disk.AreScansFailing || (disk.IsBuildingIndex && partition == disk.UnreadablePartition))
            {
                throw new StoreCorruptException("The simulated disk returned an I/O error.");
            }

            var page = new List<KeyValuePair<Key, StoredRecord>>();
            var stored = isPartitionHidden?.Invoke(partition) == true
                ? []
                : await disk.DurableStore.ReadPageAsync(partition, after, int.MaxValue, CancellationToken.None);
            foreach (var pair in stored)
            {
                if (page.Count == limit)
                {
                    break;
                }

                if (onCorrupt is null || !disk.IsCorrupt(null, pair.Key))
                {
                    disk.ThrowIfCorrupt(null, pair.Key);
                    page.Add(pair);
                }
                else
                {
                    disk.Counts.CorruptionsFound++;
                    onCorrupt(pair.Key);
                }
            }

            return (IReadOnlyList<KeyValuePair<Key, StoredRecord>>)page;
        },
        cancellationToken);

    public ValueTask<bool> ReplaceCorruptAsync(Key key, StoredRecord? record, CancellationToken cancellationToken) => Change(
        async () =>
        {
            if (!disk.IsCorrupt(null, key))
            {
                return false;
            }

            await disk.DurableStore.ChangeAsync(key, disk.WithFaults(_ => record), CancellationToken.None);
            disk.ClearCorruption(null, key);
            disk.CorruptionChanged?.Invoke(key, record?.Versions ?? DottedVersionVectorSet.Empty);
            return true;
        },
        cancellationToken);

    public ValueTask<KeyScan> ScanKeysAsync(KeyScanQuery query, CancellationToken cancellationToken) =>
        Read(() => ScanDurableKeysAsync(query), cancellationToken);

    public ValueTask<StoredRecord?> ChangeHintAsync(
        string ownerId, Key key, RecordChange change, CancellationToken cancellationToken) => Change(
        () =>
        {
            if (disk.IsCorrupt(ownerId, key))
            {
                StoredPages.ResultOf(disk.DurableStore.ChangeHintAsync(ownerId, key, _ => null, CancellationToken.None));
                disk.ClearCorruption(ownerId, key);
            }

            return disk.DurableStore.ChangeHintAsync(
                ownerId,
                key,
                disk.WithObservers(ownerId, key, _earlyWriteAcks.WithUndo(
                    disk.WithFaults(_hintDeletionBug.Wrap(ownerId, key, change)),
                    before => disk.DurableStore.ChangeHintAsync(ownerId, key, _ => before, CancellationToken.None))),
                CancellationToken.None);
        },
        cancellationToken);

    public ValueTask<StoredRecord?> ReadHintAsync(string ownerId, Key key, CancellationToken cancellationToken) => Read(
        () =>
        {
            disk.ThrowIfCorrupt(ownerId, key);
            return disk.DurableStore.ReadHintAsync(ownerId, key, CancellationToken.None);
        },
        cancellationToken);

    public ValueTask<IReadOnlyList<Hint>> ReadHintsAsync(
        string ownerId, long afterSequence, int limit, CancellationToken cancellationToken) => Read(
        async () =>
        {
            var page = await disk.DurableStore.ReadHintsAsync(ownerId, afterSequence, limit, CancellationToken.None);
            foreach (var hint in page)
            {
                disk.ThrowIfCorrupt(ownerId, hint.Key);
            }

            _hintDeletionBug.RecordRead(ownerId, page);
            return page;
        },
        cancellationToken);

    public ValueTask<IReadOnlyDictionary<string, long>> CountHintsAsync(CancellationToken cancellationToken) =>
        Read(() => disk.DurableStore.CountHintsAsync(CancellationToken.None), cancellationToken);

    public ValueTask<byte[]?> ReadMetadataAsync(string name, CancellationToken cancellationToken) =>
        IsMetadataForgotten(name)
            ? ValueTask.FromResult<byte[]?>(null)
            : Read(() => disk.DurableStore.ReadMetadataAsync(name, CancellationToken.None), cancellationToken);

    public ValueTask WriteMetadataAsync(string name, ReadOnlyMemory<byte> value, CancellationToken cancellationToken) =>
        WriteMetadataAsync([(name, value)], cancellationToken);

    private async ValueTask WriteMetadataAsync(
        (string Name, ReadOnlyMemory<byte> Value)[] items, CancellationToken cancellationToken) => await Change<bool>(
        async () =>
        {
            if (disk.IsFull)
            {
                throw disk.CreateFullException();
            }

            foreach (var (name, value) in items)
            {
                await disk.WriteMetadataAsync(name, value);
            }

            return true;
        },
        cancellationToken);

    public async ValueTask SetStorageGenerationAsync(ulong generation, CancellationToken cancellationToken)
    {
        if (bug is InjectedBug.KeepsItsGenerationWithoutItsDisk or InjectedBug.OverlooksThatItsDiskIsOlder
            or InjectedBug.ForgetsDiskMarks or InjectedBug.ReusesDotsAfterRestart)
        {
            return;
        }

        disk.ChangeGeneration(generation);
        await WriteMetadataAsync("generation", Array.Empty<byte>(), cancellationToken);
    }

    public ValueTask FinalizeUpgradeAsync(string name, ReadOnlyMemory<byte> value, CancellationToken cancellationToken) =>
        WriteMetadataAsync([(name, value), (FinalUpgradeMark, ReadOnlyMemory<byte>.Empty)], cancellationToken);

    public ValueTask<StoreStatistics> ReadStatisticsAsync(CancellationToken cancellationToken) =>
        Read(() => disk.DurableStore.ReadStatisticsAsync(CancellationToken.None), cancellationToken);

    /// <summary>Does nothing, because the disk outlives the process.</summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>
    /// Simulates a crash: a random number of the oldest queued writes reaches the disk without being acknowledged, and the rest are lost.
    /// </summary>
    internal void Crash()
    {
        var kept = disk.Random.Next(_changesAwaitingSync.Count + 1);
        disk.Counts.ChangesKeptUnacknowledged += kept;
        disk.Counts.ChangesLostInCrashes += _changesAwaitingSync.Count - kept;
        foreach (var change in _changesAwaitingSync.Take(kept))
        {
            change.Apply();
        }

        simulator.Digest.Add(kept);
        _changesAwaitingSync.Clear();
        _earlyWriteAcks.UndoRecentChanges();
        _earlyPromiseAcks.UndoRecentChanges();
    }

    private bool IsMetadataForgotten(string name) => bug switch
    {
        InjectedBug.ForgetsIncompleteCopies or InjectedBug.CountsWithoutItsDisk => name == "transfer",
        InjectedBug.ReusesDotsAfterRestart => name == "epochs-reserved",
        _ => false,
    };

    private ValueTask<T> Read<T>(Func<ValueTask<T>> read, CancellationToken cancellationToken)
    {
        simulator.RequireInsideProcess(process, "a read of the store");
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<T>(cancellationToken);
        }

        disk.Counts.Reads++;
        var pending = new PendingChange<T>(read);

        // Decide at random whether the read sees the disk as of the start or the end of the call, because a real read may see either.
        var early = disk.Random.Chance(0.5);
        if (early)
        {
            pending.Apply();
        }

        simulator.Schedule(disk.Random.Between(TimeSpan.Zero, disk.Options.MaxReadDelay) + disk.ExtraLatency, process, () =>
        {
            if (!early)
            {
                pending.Apply();
            }

            pending.Acknowledge();
        });
        return Wait(pending, cancellationToken);
    }

    private ValueTask<T> Change<T>(Func<ValueTask<T>> apply, CancellationToken cancellationToken)
    {
        simulator.RequireInsideProcess(process, "a change of the store");
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<T>(cancellationToken);
        }

        if (_changesAwaitingSync.Count >= disk.Options.MaxChanges)
        {
            disk.Counts.RejectedBusy++;
            return ValueTask.FromException<T>(new StoreBusyException("Too many changes wait for the simulated disk."));
        }

        disk.Counts.Changes++;
        var pending = new PendingChange<T>(
            () => disk.AreWritesFailing ? throw new StoreCorruptException("The simulated disk returned an I/O error.") : apply());
        _changesAwaitingSync.Add(pending);
        ScheduleSync();
        disk.OnNextWriteQueued?.Invoke();
        disk.OnNextWriteQueued = null;
        return Wait(pending, cancellationToken);
    }

    private static ValueTask<T> Wait<T>(PendingChange<T> pending, CancellationToken cancellationToken)
    {
        pending.RegisterCancellation(cancellationToken);
        return new(pending.Done);
    }

    private void ScheduleSync()
    {
        if (!_syncing && _changesAwaitingSync.Count > 0)
        {
            _syncing = true;
            simulator.Schedule(
                disk.Random.Between(disk.Options.MinSyncDelay, disk.Options.MaxSyncDelay) + disk.ExtraLatency, process, Sync);
        }
    }

    private void Sync()
    {
        if (disk.IsStalled)
        {
            simulator.Schedule(StallPollInterval, process, Sync);
            return;
        }

        // Commit either all queued writes as one group, or a random number of the oldest ones.
        var size = disk.Random.Chance(0.5) ? _changesAwaitingSync.Count : disk.Random.Next(1, _changesAwaitingSync.Count + 1);
        List<PendingChange> batch = [.. _changesAwaitingSync.Take(size)];
        _changesAwaitingSync.RemoveRange(0, size);
        foreach (var change in batch)
        {
            change.Apply();
        }

        disk.Counts.Syncs++;
        simulator.Digest.Add(simulator.NowTicks);
        simulator.Digest.Add(nodeId);
        simulator.Digest.Add(size);
        simulator.Trace.Write(simulator.NowTicks, nodeId, $"sync of {size} changes, {_changesAwaitingSync.Count} wait");

        // Acknowledge the writes in a separate, later event, so that a crash in between leaves them durable but unacknowledged.
        simulator.Schedule(disk.Random.Between(TimeSpan.Zero, disk.Options.MaxReadDelay), process, () =>
        {
            foreach (var change in batch)
            {
                change.Acknowledge();
            }
        });
        _syncing = false;
        ScheduleSync();
    }
}
