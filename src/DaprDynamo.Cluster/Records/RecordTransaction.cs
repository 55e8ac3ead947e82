using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// One atomic update of a key, which remembers the record before and after it. A store returns only the new state, and nothing if it
/// fails, but watches need both. If the store applies the update more than once, the last application counts.
/// </summary>
internal abstract class RecordTransaction(Key key) : IKeyChange
{
    private RecentChanges.Change _change;

    public Key Key => key;

    public StoreException? Failure { get; set; }

    /// <summary>Learns of the update before it can be read, and again in <see cref="End"/>.</summary>
    internal RecentChanges? RecentChanges { get; set; }

    /// <summary>Whether the update needs the key's Paxos state (register) in addition to its stored record.</summary>
    internal abstract bool IncludesRegister { get; }

    /// <summary>The key's stored record before the update; null if the key had no record, or the update has not run yet.</summary>
    internal StoredRecord? RecordBeforeUpdate { get; private set; }

    /// <summary>The key's stored record after the update; null if the key then has no record, or the update has not run yet.</summary>
    internal StoredRecord? RecordAfterUpdate { get; private set; }

    /// <summary>The time up to which the key's expiries had been logged before the update began.</summary>
    internal long ExpiriesLoggedUpToMs { get; set; }

    internal bool HasChangedRecord => !ReferenceEquals(RecordBeforeUpdate, RecordAfterUpdate);

    /// <summary>Whether the update discards a value without leaving a new record that shows when it did.</summary>
    protected virtual bool DiscardsValueSilently => false;

    /// <summary>
    /// Applies the update to a key's stored record alone, without its Paxos state. The method is passed to the store as a
    /// <see cref="RecordChange"/> callback.
    /// </summary>
    internal StoredRecord? ApplyToRecord(StoredRecord? current) => Apply(new(current, Register: null)).Record;

    /// <summary>
    /// Applies the update to a key's stored record and Paxos state, and remembers the record before and after. The store calls this as a
    /// <see cref="RegisterChange"/> callback.
    /// </summary>
    public StoredKey Apply(StoredKey current)
    {
        RecordBeforeUpdate = current.Record;
        var next = ComputeNextState(current);
        RecordAfterUpdate = next.Record;
        End();
        _change = BeginChange();
        return next;
    }

    /// <summary>Call it when the store has finished the update, or failed.</summary>
    internal void End()
    {
        _change.Dispose();
        _change = default;
    }

    protected abstract StoredKey ComputeNextState(StoredKey current);

    private RecentChanges.Change BeginChange()
    {
        if (RecentChanges is null)
        {
            return default;
        }

        if (DiscardsValueSilently)
        {
            return RecentChanges.Begin(key);
        }

        // Any other record must change again before it can be reaped.
        return RecordAfterUpdate is { NeedsReaping: true } after && !after.Versions.Equals(RecordBeforeUpdate?.Versions)
            ? RecentChanges.Begin(key, after.ChangedAtMs)
            : default;
    }

    private static StoredKey ThrowIfRecordRemoved(StoredKey current, StoredKey next)
    {
        if (current.Record is not null && next.Record is null)
        {
            throw new InvalidOperationException("A change cannot remove a record.");
        }

        return next;
    }

    /// <summary>A transaction that updates a key's record. It throws if the update would remove the record.</summary>
    internal sealed class Update(Key key, RecordChange change) : RecordTransaction(key)
    {
        internal override bool IncludesRegister => false;

        protected override StoredKey ComputeNextState(StoredKey current) =>
            ThrowIfRecordRemoved(current, current with { Record = change(current.Record) });
    }

    /// <summary>Replaces a key's corrupt register, which may have held any proposal. It throws if that would remove the record.</summary>
    internal sealed class RegisterRepair(Key key, RegisterChange change) : RecordTransaction(key)
    {
        internal override bool IncludesRegister => true;

        protected override bool DiscardsValueSilently => true;

        protected override StoredKey ComputeNextState(StoredKey current) => ThrowIfRecordRemoved(current, change(current));
    }

    /// <summary>Updates a key's record and Paxos register, and also computes a result for the caller.</summary>
    internal sealed class UpdateWithResult<TResult>(Key key, Func<StoredKey, KeyUpdate<TResult>> decide) : RecordTransaction(key)
    {
        private KeyUpdate<TResult> _update;

        internal override bool IncludesRegister => true;

        internal TResult Result => _update.Result;

        protected override StoredKey ComputeNextState(StoredKey current)
        {
            _update = decide(current);
            return ThrowIfRecordRemoved(current, _update.Stored);
        }
    }

    /// <summary>Updates or removes a hint.</summary>
    internal sealed class HintUpdate(Key key, RecordChange change) : RecordTransaction(key)
    {
        internal override bool IncludesRegister => false;

        protected override StoredKey ComputeNextState(StoredKey current) => current with { Record = change(current.Record) };
    }

    /// <summary>An update that removes a key's record, and optionally its Paxos state (register), if a predicate holds.</summary>
    /// <param name="isReaping">Whether all members have agreed to it, so that it discards no value that another one has deleted.</param>
    internal sealed class Removal(Key key, Func<StoredKey, bool> canRemove, bool includesRegister, bool isReaping = false)
        : RecordTransaction(key)
    {
        internal override bool IncludesRegister => includesRegister;

        /// <summary>Whether the transaction removed the key's data, which it does only if the caller's predicate returned true.</summary>
        internal bool IsRemoved { get; private set; }

        protected override bool DiscardsValueSilently => IsRemoved && !isReaping;

        protected override StoredKey ComputeNextState(StoredKey current)
        {
            IsRemoved = canRemove(current);
            return IsRemoved ? default : current;
        }
    }
}
