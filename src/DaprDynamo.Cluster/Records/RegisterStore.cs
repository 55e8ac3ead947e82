using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Stores the durable state of this node's Paxos acceptor. Each key that has had a linearizable operation has its own state, called a
/// register. When a register gains a receipt (the outcome of an idempotent write), the same transaction also adds it to the receipt store.
/// <para>
/// A register may be deleted only together with its key's tombstone. Before that, all members must confirm that they hold neither an
/// accepted proposal nor an older value, and each replica must invalidate the ballots that it promised. Replicas do not delete their
/// registers at the same moment, so an old proposal on one could outrank a new proposal on another. To prevent that, each node persists the
/// highest ballot number of all its deleted registers, and treats a key without a register as having promised it.
/// </para>
/// </summary>
internal sealed class RegisterStore(
    IRecordStore store, LocalRecords records, ReceiptRetention retention, InvariantViolations violations, ulong droppedUpTo)
{
    private const string MetadataName = "ballots-dropped";

    private readonly AsyncSerializer _droppedBallotSaveLock = new();
    private ulong _highestDroppedBallotNumber = droppedUpTo;
    private ulong _persistedHighestDroppedBallotNumber = droppedUpTo;

    internal IReceiptStore Receipts => store.Receipts;

    internal ReceiptRetention Retention { get; } = retention;

    /// <summary>
    /// The highest ballot number that any deleted Paxos register had promised. A key without a register counts as having promised it.
    /// </summary>
    internal ulong HighestDroppedBallotNumber => Volatile.Read(ref _highestDroppedBallotNumber);

    /// <summary>
    /// Each key's accepted but uncommitted Paxos proposal. Only keys whose Paxos state has been accessed since the node started
    /// are included. An entry may be outdated; see <see cref="MayHaveProposalAsync"/>.
    /// </summary>
    internal InProgressProposalTable InProgress { get; } = new();

    internal static async Task<RegisterStore> OpenAsync(
        IRecordStore store, LocalRecords records, ReceiptRetention retention, InvariantViolations violations,
        CancellationToken cancellationToken)
    {
        var saved = await store.ReadMetadataAsync(MetadataName, cancellationToken);
        return new(store, records, retention, violations, saved is null ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(saved));
    }

    /// <summary>
    /// Looks for an uncommitted proposal in a key's register, and corrects <see cref="InProgress"/>. An accept that completes after its own
    /// commit leaves an outdated entry there, which can happen whenever the two share an fsync.
    /// </summary>
    /// <returns>True if there is one, or if the register is unreadable.</returns>
    internal async ValueTask<bool> MayHaveProposalAsync(Key key)
    {
        try
        {
            // The register may have been deleted since, and then no longer shows that the tracked proposal has ended.
            var trackedId = InProgress.Find(key)?.Id;
            var register = await ReadAsync(key, CancellationToken.None);
            InProgress.Update(key, register, endedId: trackedId);
            return register.Accepted is not null;
        }
        catch (StoreException)
        {
            return true;
        }
    }

    /// <summary>
    /// Reads a key's Paxos state (register). A caller that also needs the key's stored value must read that second. A concurrent commit
    /// moves a proposal from the Paxos state into the stored value, so reading in the opposite order could miss it in both.
    /// </summary>
    /// <exception cref="StoreCorruptException">The register is corrupt.</exception>
    internal async ValueTask<Register> ReadAsync(Key key, CancellationToken cancellationToken)
    {
        var stored = await store.ReadRegisterAsync(key, cancellationToken);
        try
        {
            return DecodeOrDefault(key, stored);
        }
        catch (StoreCorruptException)
        {
            records.CorruptKeys.Add(key);
            throw;
        }
    }

    /// <summary>
    /// Reads one page of a partition's Paxos registers (per-key Paxos state), like <see cref="IRecordStore.ReadRegistersAsync"/>. A corrupt
    /// register is returned as null, and queued for repair.
    /// </summary>
    internal async ValueTask<IReadOnlyList<KeyValuePair<Key, Register?>>> ReadPageAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken)
    {
        var stored = await store.ReadRegistersAsync(partition, after, limit, cancellationToken);
        return [.. stored.Select(pair => DecodeAndTrack(pair.Key, pair.Value))];
    }

    /// <summary>Like <see cref="ReadPageAsync"/>, but reads all registers that the index lists as <see cref="DueKind.Register"/>.</summary>
    internal async IAsyncEnumerable<List<KeyValuePair<Key, Register?>>> ReadUnsettledAsync(
        int partition, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var listed in records.ReadDueKeysAsync(new(partition, DueKind.Register, FromMs: 0, ToMs: 0), cancellationToken))
        {
            var page = new List<KeyValuePair<Key, Register?>>();
            foreach (var due in listed.Keys)
            {
                if (await store.ReadRegisterAsync(due.Key, cancellationToken) is { } stored)
                {
                    page.Add(DecodeAndTrack(due.Key, stored));
                }
            }

            yield return page;
        }
    }

    /// <summary>Runs transactions as one change of the store; see <see cref="IRecordStore.ChangeRegistersAsync"/>.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    internal async ValueTask ChangeAllAsync(IReadOnlyList<RegisterTransaction> transactions)
    {
        await records.RunTransactionsAsync(transactions);
        for (var i = 0; i < transactions.Count; i++)
        {
            if (transactions[i].Violation is { } violation)
            {
                violations.Report(violation);
                transactions[i].Failure = new StoreInvariantException(violation);
            }

            if (transactions[i] is { Failure: null } durable)
            {
                InProgress.Update(durable.Key, durable.RegisterAfterUpdate);
            }
        }
    }

    /// <summary>Updates a key's register but not its record, and completes when the update is durable.</summary>
    /// <param name="change">Runs inside the store's transaction, possibly more than once. Returns its argument to write nothing.</param>
    /// <param name="isPurge">See <see cref="RegisterTransaction.IsPurge"/>.</param>
    /// <exception cref="StoreCorruptException">The register or the record is corrupt.</exception>
    internal async ValueTask ChangeAsync(Key key, Func<Register, Register> change, bool isPurge = false)
    {
        var transaction = new RegisterOnlyTransaction(this, key, change) { IsPurge = isPurge };
        await ChangeAllAsync([transaction]);
        if (transaction.Failure is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>Merges another replica's Paxos state for a key into this node's.</summary>
    internal ValueTask MergeAsync(Key key, Register other) =>
        ChangeAsync(key, own => own.Merge(other) is var joined && joined != own ? joined : own);

    /// <summary>Replaces a key's stored Paxos state with a restored one, provided that the stored state is still corrupt.</summary>
    internal async ValueTask ReplaceCorruptAsync(Key key, Register restored)
    {
        await records.RepairRegisterAsync(key, current =>
            current.Register is { } stored && TryDecode(stored) is null ? WithRegister(key, current, Register.Empty, restored) : current);

        // Merge the restored Paxos state (register) into itself. This writes nothing to disk, but if the state holds an accepted proposal,
        // it adds the key to the in-memory set of keys with a proposal in progress.
        await MergeAsync(key, restored);
    }

    /// <summary>
    /// Stores receipts (outcomes of idempotent writes) that were copied from another replica, each with the ring position of its key.
    /// </summary>
    internal ValueTask AddReceiptsAsync(IEnumerable<KeyValuePair<ulong, Receipt>> receipts, CancellationToken cancellationToken) =>
        Receipts.AddAsync([.. receipts.Select(pair => Retention.AddTimestamp(pair.Key, pair.Value))], cancellationToken);

    /// <summary>
    /// Raises and persists <see cref="HighestDroppedBallotNumber"/>. A key without stored Paxos state (a register) is treated as having
    /// promised this ballot number, so that deleting a register cannot break its promise. Call this before deleting registers, and when
    /// copying data from a member that has deleted some.
    /// </summary>
    internal Task RaiseHighestDroppedBallotAsync(ulong number)
    {
        if (number <= Volatile.Read(ref _persistedHighestDroppedBallotNumber))
        {
            return Task.CompletedTask;
        }

        return _droppedBallotSaveLock.RunAsync(() => SaveHighestDroppedBallotAsync(number));
    }

    /// <summary>
    /// Decodes a key's stored Paxos state. If none is stored, returns an empty state that has promised
    /// <see cref="HighestDroppedBallotNumber"/>, so that a promise stays in force even after its state was deleted.
    /// </summary>
    /// <exception cref="StoreCorruptException">The stored state is corrupt.</exception>
    internal Register DecodeOrDefault(Key key, StoredRegister? stored) =>
        stored is null
            ? Register.ForKeyWithoutRegister(HighestDroppedBallotNumber)
            : TryDecode(stored) ?? throw CreateCorruptException(key);

    internal StoredKey WithRegister(Key key, StoredKey current, Register before, Register after) => ReferenceEquals(before, after)
        ? current
        : current with { Register = Encode(after), NewReceipts = Retention.SelectNewReceipts(key, before, after) };

    internal static StoreCorruptException CreateCorruptException(Key key) =>
        new("A key's Paxos state (metadata for conditional writes) is corrupt on this node's disk.")
        {
            Key = key,
            IsPaxosStateCorrupt = true,
        };

    internal static StoredRegister Encode(Register register) =>
        new(RegisterCodec.Encode(register)) { Decoded = register, ValuesSizeBytes = register.Accepted?.NewRecord.ValuesSizeBytes ?? 0 };

    /// <summary>Decodes a stored Paxos register; returns null if it is corrupt.</summary>
    internal static Register? TryDecode(StoredRegister stored)
    {
        try
        {
            var register = stored.Decoded ?? RegisterCodec.Decode(stored.Bytes);
            stored.Decoded = register;
            return register;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>
    /// Persists the highest ballot number that any deleted Paxos state (register) had promised. A key without a register is treated as
    /// having promised this number.
    /// </summary>
    /// <returns>False if a concurrent call has already saved at least this number.</returns>
    private async Task<bool> SaveHighestDroppedBallotAsync(ulong number)
    {
        if (number <= _persistedHighestDroppedBallotNumber)
        {
            return false;
        }

        var bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, number);

        // Raise the ballot number that keys without Paxos state count as having promised, even before the number is durable. That is safe:
        // at worst, proposers need higher ballots than necessary.
        Volatile.Write(ref _highestDroppedBallotNumber, Math.Max(number, _highestDroppedBallotNumber));
        await store.WriteMetadataAsync(MetadataName, bytes, CancellationToken.None);
        Volatile.Write(ref _persistedHighestDroppedBallotNumber, number);
        return true;
    }

    private KeyValuePair<Key, Register?> DecodeAndTrack(Key key, StoredRegister stored)
    {
        var register = TryDecode(stored);
        if (register is null)
        {
            records.CorruptKeys.Add(key);
        }
        else if (register.Accepted is not null)
        {
            InProgress.Update(key, register);
        }

        return new(key, register);
    }

    private sealed class RegisterOnlyTransaction(RegisterStore registers, Key key, Func<Register, Register> change)
        : RegisterTransaction(registers, key)
    {
        protected override (Register, StoredRecord?) Decide(Register register, StoredRecord? record) => (change(register), record);
    }
}
