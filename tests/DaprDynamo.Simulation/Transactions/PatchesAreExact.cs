using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>
/// Checks that increments hand out each number exactly once, in real-time order, and to every copy of their request. Transfers must keep
/// their sum, and no balance may fall below zero or reject an amount that it covers.
/// </summary>
/// <param name="history">The requests on the <see cref="Ledger"/> keys, in the order of their numbers, from 1.</param>
/// <param name="stored">The values that any disk has stored in a record.</param>
internal sealed class PatchesAreExact(IReadOnlyList<TransactionEntry> history, ILookup<Key, Ledger> stored)
{
    private readonly Dictionary<Key, Ledger> _latest =
        Ledger.Keys.ToDictionary(key => key, key => stored[key].MaxBy(ledger => ledger.Count) ?? Ledger.Empty);

    internal IEnumerable<string> Check() =>
    [
        .. Ledger.Keys.SelectMany(key => stored[key].SelectMany(ledger => CheckValue(key, ledger))),
        .. history.Where(entry => entry.HasWrites).SelectMany(CheckWrite),
        .. history.Where(entry => entry is { HasWrites: false, HasSucceeded: true }).SelectMany(CheckRead),
    ];

    private static IEnumerable<TransactionOperation> PatchesOf(TransactionEntry entry) =>
        entry.Transaction.Operations.Where(operation => operation.IsWrite);

    private IEnumerable<string> CheckValue(Key key, Ledger ledger)
    {
        if (ledger.Count != ledger.Bookings.Length || ledger.Balance != ledger.BalanceAfter(ledger.Count))
        {
            yield return $"a patch of '{key}' was not applied exactly once: {ledger}.";
        }

        if (Enumerable.Range(1, ledger.Count).Any(count => ledger.BalanceAfter(count) < 0))
        {
            yield return $"the balance of '{key}' fell below zero: {ledger}.";
        }

        if (!_latest[key].Bookings.AsSpan().StartsWith(ledger.Bookings.AsSpan()))
        {
            yield return $"the version {ledger} of '{key}' was lost.";
        }
    }

    private IEnumerable<string> CheckWrite(TransactionEntry entry)
    {
        var numbers = PatchesOf(entry).ToDictionary(patch => patch.Key, patch => _latest[patch.Key].NumberOf(entry.Number));
        var isApplied = entry.HasSucceeded || numbers.Values.Any(number => number > 0);
        if (isApplied && entry.IsCertainlyNotApplied)
        {
            yield return $"{entry} took effect, although it was reported to have none.";
        }

        foreach (var (key, number) in numbers.Where(pair => isApplied && pair.Value <= CountsDuring(entry, pair.Key).Min))
        {
            yield return number == 0 ? $"{entry} is missing from '{key}'." : $"{entry} has overtaken a completed patch of '{key}'.";
        }

        foreach (var response in entry.Responses.OfType<TransactionResult>().Where(TransactionEntry.IsFinal))
        {
            var isRight = isApplied ? numbers.All(pair => Reports(response, pair.Key, pair.Value)) : IsRightRejection(entry, response);
            if (!isRight)
            {
                yield return $"{entry} got a wrong result: {string.Join(' ', response.Patches)} {response.Outcome.Patch}.";
            }
        }
    }

    private bool Reports(TransactionResult response, Key key, int number)
    {
        var value = response.Records.GetValueOrDefault(key)?.Values.FirstOrDefault() ?? default;
        return response.Patches.GetValueOrDefault(key)?.Incremented == $"{number},{_latest[key].BalanceAfter(number)}"
            && (value.IsEmpty || Ledger.Decode(value).Count == number);
    }

    private bool IsRightRejection(TransactionEntry entry, TransactionResult response)
    {
        if (response is not { RejectedNumber: > 0, Outcome.Patch: { Failure: PatchFailure.BelowMin, OperationNumber: 2 } })
        {
            return false;
        }

        var patch = entry.Transaction.Operations[response.RejectedNumber - 1];
        var (min, max) = CountsDuring(entry, patch.Key);
        return Enumerable.Range(0, max + 1).Skip(min).Any(count => _latest[patch.Key].BalanceAfter(count) + Ledger.AmountOf(patch) < 0);
    }

    private IEnumerable<string> CheckRead(TransactionEntry read)
    {
        var ledgers = Ledger.Keys.ToDictionary(key => key, key => Ledger.Of(read.Result!.Records[key]));
        foreach (var (key, ledger) in ledgers.Where(pair => pair.Value.Count < CountsDuring(read, pair.Key).Min))
        {
            yield return $"{read} has missed a completed patch of '{key}': {ledger}.";
        }

        foreach (var (writer, count) in ledgers.Values.SelectMany(ledger => ledger.Bookings).CountBy(booking => booking.Writer))
        {
            if (count != PatchesOf(history[writer - 1]).Count())
            {
                yield return $"{read} has found only one side of {history[writer - 1]}.";
            }
        }
    }

    /// <summary>Returns how many patches a key had at least when a request began, and at most when it completed.</summary>
    private (int Min, int Max) CountsDuring(TransactionEntry entry, Key key)
    {
        var writers = _latest[key].Bookings.Select(booking => history[booking.Writer - 1]).ToList();
        return (
            writers.FindLastIndex(writer => writer.CompletedAt < entry.InvokedAt) + 1,
            writers.TakeWhile(writer => !(entry.CompletedAt < writer.InvokedAt)).Count());
    }
}
