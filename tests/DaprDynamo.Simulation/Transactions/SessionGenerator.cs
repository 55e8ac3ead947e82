using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>
/// Picks deletes without a clock, renewals, patches, overwrites, transactions and reads of the <see cref="Session"/> keys. It moves on to a
/// new key at intervals, so that deletes and renewals also meet the first patch of a key that a quorum write has created.
/// </summary>
internal sealed class SessionGenerator(int requestCount, Random random) : IRequestGenerator
{
    private int _keyCount;

    public TransactionEntry Next(int number, TimeSpan now)
    {
        if (_keyCount < Session.Keys.Length && number > _keyCount * requestCount / Session.Keys.Length)
        {
            _keyCount++;
            var create = WriteKey.Create(Session.Keys[_keyCount - 1], quorum: null, Session.ValueOf(number));
            return Single(create with { ExpiresAtMs = Session.ExpiryMsOf(number) });
        }

        var key = Session.Keys[_keyCount - 1];
        var put = WriteKey.Linearizable(key, quorum: null, Session.ValueOf(number), Condition.None);
        return random.NextDouble() switch
        {
            < 0.15 => Single(WriteKey.Delete(key, quorum: null, seen: null)),
            < 0.35 => Single(new ReadKey(key, Quorum: null) { ExtendExpiryToMs = Session.ExpiryMsOf(number) }),
            < 0.7 => Write([PatchOf(key, number)]) with { IsOrdinary = true },
            < 0.78 => Write([(put with { KeepsExpiry = true, Expected = Condition.AnyValue }).ToTransactionOperation()]),
            < 0.82 => Write([(put with { ExpiresAtMs = Session.ExpiryMsOf(number) }).ToTransactionOperation()]),
            < 0.92 => Write([.. Session.Keys.Take(_keyCount).TakeLast(2).Select(each => PatchOf(each, number))]),
            _ => new(number, new([new(key, TransactionVerb.Get, Condition.None)]), now) { IsOrdinary = true },
        };

        TransactionEntry Single(KeyOperation operation)
        {
            var equivalent = (operation as WriteKey)?.ToTransactionOperation() ?? new(operation.Key, TransactionVerb.Get, Condition.None);
            return new(number, new([equivalent]), now) { IsOrdinary = true, QuorumOperation = operation };
        }

        TransactionEntry Write(ImmutableArray<TransactionOperation> operations)
        {
            var id = (ulong)random.NextInt64(1, long.MaxValue);
            return new(number, new(operations) { IdempotencyIdentity = random.Chance(0.8) ? new(id, Fingerprint: 1) : default }, now);
        }
    }

    public TransactionEntry ReadAll(int number, TimeSpan now) =>
        new(number, new([.. Session.Keys.Select(key => new TransactionOperation(key, TransactionVerb.Get, Condition.None))]), now);

    private static TransactionOperation PatchOf(Key key, int number)
    {
        var patch = Patch.Parse(PatchFormat.MergePatch, Session.ValueOf(number)) with
        {
            MayCreate = true,
            InitialExpiresAtMs = Session.ExpiryMsOf(number),
            MaxResultSizeBytes = 2048,
        };
        return WriteKey.Linearizable(key, quorum: null, value: null, Condition.None).WithPatch(patch).ToTransactionOperation();
    }
}
