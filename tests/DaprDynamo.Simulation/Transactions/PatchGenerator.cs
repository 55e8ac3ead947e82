using System.Collections.Immutable;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>Picks deposits, withdrawals, transfers and reads of the <see cref="Ledger"/> keys. Many of them meet the lower bound.</summary>
internal sealed class PatchGenerator(Random random) : IRequestGenerator
{
    public TransactionEntry Next(int number, TimeSpan now)
    {
        var keys = Ledger.Keys.OrderBy(_ => random.Next()).ToList();
        var amount = random.Next(1, 10);
        ImmutableArray<TransactionOperation> transfer = [Ledger.Book(keys[0], number, -amount), Ledger.Book(keys[1], number, amount)];
        return random.NextDouble() switch
        {
            // Most single patches go to one key, so that they share proposals.
            < 0.35 => Write([Ledger.Book(Ledger.Keys[0], number, amount - 4)]) with { IsOrdinary = true },
            < 0.5 => Write([Ledger.Book(keys[0], number, amount - 4)]) with { IsOrdinary = random.Chance(0.5) },
            < 0.65 => Write(transfer),
            < 0.8 => Write([.. transfer.Reverse()]),

            // That key's value may be about to expire, so that the attempt must replace intents.
            < 0.9 => Write([.. transfer, new(random.Pick(Account.GroupKeys), TransactionVerb.Check, Condition.None)]),
            _ => ReadAll(number, now),
        };

        TransactionEntry Write(ImmutableArray<TransactionOperation> operations)
        {
            var id = (ulong)random.NextInt64(1, long.MaxValue);
            return new(number, new(operations) { IdempotencyIdentity = random.Chance(0.8) ? new(id, Fingerprint: 1) : default }, now);
        }
    }

    public TransactionEntry ReadAll(int number, TimeSpan now) =>
        new(number, new([.. Ledger.Keys.Select(key => new TransactionOperation(key, TransactionVerb.Get, Condition.None))]), now);
}
