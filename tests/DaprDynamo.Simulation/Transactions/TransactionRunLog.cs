using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>A value that was committed to a record.</summary>
internal sealed record StoredValue(Key Key, Dot Dot, Account Account)
{
    internal int Writer => Account.Writers[^1];
}

/// <summary>The input of the transactions' checkers.</summary>
/// <param name="History">The requests, in the order of their numbers, from 1.</param>
/// <param name="Stored">The values that any disk has stored in a record.</param>
internal sealed record TransactionRunLog(IReadOnlyList<TransactionEntry> History, IReadOnlyList<StoredValue> Stored)
{
    /// <inheritdoc cref="Checkers.ReadsSeeAcknowledgedWrites.MayReadsMissWrites"/>
    internal bool MayReadsMissWrites { get; init; }

    internal ILookup<int, StoredValue> StoredByWriter { get; } = Stored.ToLookup(value => value.Writer);

    internal IEnumerable<TransactionEntry> Reads => History.Where(entry => entry is { HasSucceeded: true, HasWrites: false });

    internal bool HasTakenEffect(TransactionEntry entry) => entry.HasSucceeded || StoredByWriter.Contains(entry.Number);
}
