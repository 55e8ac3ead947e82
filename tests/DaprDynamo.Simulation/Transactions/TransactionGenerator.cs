using System.Collections.Immutable;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>Picks the requests of all transaction clients, based on the newest version of each account that any of them knows.</summary>
internal sealed class TransactionGenerator(TransactionOptions options, bool mayExpire, Random random) : IRequestGenerator
{
    private readonly ImmutableArray<Key> _accounts = Account.KeysOf(options);
    private readonly Dictionary<Key, (Account Account, RecordTag Tag)> _known = [];

    public TransactionEntry Next(int number, TimeSpan now)
    {
        var some = _accounts.OrderBy(_ => random.Next()).Take(random.Next(2, 5)).ToList();
        var entry = random.NextDouble() switch
        {
            < 0.35 => Write(number, now, some[..2], toCheck: some[2..]),
            < 0.45 => Write(number, now, some[..1], toCheck: some[1..]),
            < 0.52 => Write(number, now, some[..1], toCheck: []) with { IsOrdinary = random.Chance(0.6) },
            < 0.58 => Read(number, now, some[..1]) with { IsOrdinary = random.Chance(0.8) },
            < 0.75 => Read(number, now, random.Chance(0.5) ? some : _accounts),
            < 0.9 => WriteGroup(number, now),
            _ => Read(number, now, Account.GroupKeys),
        };
        var mayAddCheck = mayExpire && !entry.IsOrdinary && _accounts.Contains(entry.Transaction.Operations[0].Key);
        return mayAddCheck && random.Chance(0.4) ? WithCheckOfGroupKey(entry) : entry;
    }

    public TransactionEntry ReadAll(int number, TimeSpan now) => Read(number, now, [.. _accounts, .. Account.GroupKeys]);

    public void Learn(TransactionEntry entry)
    {
        var records = entry.HasSucceeded ? entry.Result!.Records : [];
        foreach (var (key, record) in records.Where(pair => pair.Value.IsLive && _accounts.Contains(pair.Key)))
        {
            var operation = entry.Transaction.Operations.Last(each => each.Key == key);
            var account = operation.IsWrite ? Account.Decode(operation.Value) : Account.Of(record);
            if (account.Writers.Length > KnownAccount(key).Writers.Length)
            {
                _known[key] = (account, RecordTag.Of(record)!.Value);
            }
        }
    }

    private static TransactionEntry Read(int number, TimeSpan now, IEnumerable<Key> keys) =>
        new(number, new([.. keys.Select(key => new TransactionOperation(key, TransactionVerb.Get, Condition.None))]), now);

    /// <summary>The check always holds, but its value may be about to expire, so that the attempt must replace intents.</summary>
    private TransactionEntry WithCheckOfGroupKey(TransactionEntry entry)
    {
        var check = new TransactionOperation(random.Pick(Account.GroupKeys), TransactionVerb.Check, Condition.None);
        return entry with { Transaction = entry.Transaction with { Operations = entry.Transaction.Operations.Add(check) } };
    }

    private Account KnownAccount(Key key) => _known.GetValueOrDefault(key).Account ?? Account.Empty;

    private Condition IsUnchanged(Key key) =>
        _known.TryGetValue(key, out var known) ? Condition.AnyValue with { IfMatchTags = [known.Tag] } : Condition.NoValue;

    /// <summary>Appends to one account, or transfers an amount between two, provided that these and some others are unchanged.</summary>
    private TransactionEntry Write(int number, TimeSpan now, List<Key> toWrite, List<Key> toCheck)
    {
        var amount = toWrite.Count == 1 ? 0 : random.Next(1, 100);
        var puts = toWrite.Zip([amount, -amount], (key, change) => new TransactionOperation(key, TransactionVerb.Put, IsUnchanged(key))
        {
            Value = new Account(KnownAccount(key).Balance + change, KnownAccount(key).Writers.Add(number)).Encode(),
        });
        var checks = toCheck.Select(key => new TransactionOperation(key, TransactionVerb.Check, IsUnchanged(key)));
        return CreateWrite(number, now, [.. puts.Concat(checks).OrderBy(_ => random.Next())]) with
        {
            ExpectedVersions = toWrite.Concat(toCheck).ToDictionary(key => key, key => KnownAccount(key).Writers.Length),
        };
    }

    private TransactionEntry WriteGroup(int number, TimeSpan now)
    {
        var expiresAtMs = mayExpire && random.Chance(0.4) ? SimulatedClock.UnixMsAt(now) + random.Next(50, 3_000) : 0;
        var keys = Account.GroupKeys.OrderBy(_ => random.Next()).ToList();
        var deletes = keys.Select(key => new TransactionOperation(key, TransactionVerb.Delete, Condition.None));
        var puts = keys.ConvertAll(key => new TransactionOperation(key, TransactionVerb.Put, Condition.None)
        {
            Value = new Account(0, [number]).Encode(),
            ExpiresAtMs = expiresAtMs,
        });

        // Unlike an ETag, "no value" can fail for the first copy of a request and hold for a later one.
        var creates = puts.Select(put => put with { Expected = Condition.NoValue });
        return CreateWrite(number, now, [.. random.Pick([puts, puts, deletes, deletes, creates, deletes.Concat(creates)])]);
    }

    private TransactionEntry CreateWrite(int number, TimeSpan now, ImmutableArray<TransactionOperation> operations)
    {
        var id = (ulong)random.NextInt64(1, long.MaxValue);
        return new(number, new(operations) { IdempotencyIdentity = random.Chance(0.8) ? new(id, Fingerprint: 1) : default }, now);
    }
}
