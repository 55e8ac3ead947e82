using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>An update of a key's decoded register, and possibly of its record, for <see cref="RegisterStore.ChangeAllAsync"/>.</summary>
internal abstract class RegisterTransaction(RegisterStore registers, Key key) : RecordTransaction, IKeyChange
{
    public Key Key => key;

    public StoreException? Failure { get; set; }

    internal override bool IncludesRegister => true;

    internal Register RegisterAfterUpdate { get; private set; } = Register.Empty;

    internal bool HasChangedRegister { get; private set; }

    /// <summary>Computes the key's next state inside the store's transaction, possibly more than once.</summary>
    /// <returns>The same objects as before, to write nothing.</returns>
    protected abstract (Register Register, StoredRecord? Record) Decide(Register register, StoredRecord? record);

    protected sealed override StoredKey ComputeNextState(StoredKey current)
    {
        var before = registers.DecodeOrDefault(key, current.Register);
        (RegisterAfterUpdate, var record) = Decide(before, current.Record);
        HasChangedRegister = !ReferenceEquals(before, RegisterAfterUpdate);
        return registers.WithRegister(key, current, before, RegisterAfterUpdate) with { Record = record };
    }
}
