using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>An update of a key's decoded register, and possibly of its record, for <see cref="RegisterStore.ChangeAllAsync"/>.</summary>
internal abstract class RegisterTransaction(RegisterStore registers, Key key) : RecordTransaction(key)
{
    private Proposal? _acceptedBeforeUpdate;

    internal override bool IncludesRegister => true;

    internal Register RegisterAfterUpdate { get; private set; } = Register.Empty;

    internal bool HasChangedRegister { get; private set; }

    /// <summary>The invariant for which the update was left out; null for none.</summary>
    internal string? Violation { get; private set; }

    /// <summary>Whether the update is the purge of a restored disk, which alone may discard an accepted proposal.</summary>
    internal bool IsPurge { get; init; }

    protected sealed override bool DiscardsValueSilently => _acceptedBeforeUpdate is { } ended
        && ended.Id != RegisterAfterUpdate.Accepted?.Id && !IsEachValueStored(ended);

    /// <summary>Computes the key's next state inside the store's transaction, possibly more than once.</summary>
    /// <returns>The same objects as before, to write nothing.</returns>
    protected abstract (Register Register, StoredRecord? Record) Decide(Register register, StoredRecord? record);

    protected sealed override StoredKey ComputeNextState(StoredKey current)
    {
        var before = registers.DecodeOrDefault(Key, current.Register);
        _acceptedBeforeUpdate = before.Accepted;
        var (after, record) = Decide(before, current.Record);

        // Record a violation instead of throwing. An exception would count as a fault of the disk, and fail the other changes of the group.
        Violation = ReferenceEquals(before, after) ? null : after.FindViolation(IsPurge ? before with { Accepted = null } : before);
        (RegisterAfterUpdate, record) = Violation is null ? (after, record) : (before, current.Record);
        HasChangedRegister = !ReferenceEquals(before, RegisterAfterUpdate);
        return registers.WithRegister(Key, current, before, RegisterAfterUpdate) with { Record = record };
    }

    private bool IsEachValueStored(Proposal proposal)
    {
        foreach (var sibling in proposal.NewRecord.Siblings)
        {
            if (RecordAfterUpdate?.Versions.Siblings.Contains(sibling) != true)
            {
                return false;
            }
        }

        return true;
    }
}
