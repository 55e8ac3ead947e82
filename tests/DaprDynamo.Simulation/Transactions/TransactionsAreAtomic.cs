using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>
/// Checks that each transaction takes effect on all of its keys or on none, at most once, and as its responses say, and that no read sees
/// only a part of one.
/// </summary>
internal static class TransactionsAreAtomic
{
    internal static IEnumerable<string> Check(TransactionRunLog run) =>
    [
        .. run.History.Where(entry => entry.HasWrites).SelectMany(entry => CheckEffect(run, entry).Concat(CheckResponses(run, entry))),
        .. run.Reads.SelectMany(read => CheckRead(run, read)),
    ];

    private static IEnumerable<string> CheckEffect(TransactionRunLog run, TransactionEntry entry)
    {
        if (!run.HasTakenEffect(entry))
        {
            yield break;
        }

        var readDots = entry.ReadBack?.Result.Versions.Siblings.Select(sibling => sibling.Dot) ?? [];
        if (readDots.Any(dot => !run.Stored.Any(value => value.Key == entry.ReadBack!.Value.Key && value.Dot == dot)))
        {
            yield return $"the quorum read after {entry} has returned a value that was never committed.";
        }

        if (entry.IsCertainlyNotApplied)
        {
            yield return $"{entry} took effect, although it was reported to have none.";
        }

        foreach (var key in entry.PutKeys)
        {
            var stored = run.StoredByWriter[entry.Number].Where(value => value.Key == key).ToList();
            if (stored is not [var only])
            {
                yield return $"{entry} was applied to '{key}' {stored.Count} times.";
            }
            else if (!run.MayReadsMissWrites && entry.ReadBack is var (readKey, read) && readKey == key
                && !read.CausalContext.Contains(only.Dot))
            {
                yield return $"{entry} was acknowledged, but a later quorum read of '{key}' has missed it.";
            }
        }
    }

    private static IEnumerable<string> CheckResponses(TransactionRunLog run, TransactionEntry entry)
    {
        foreach (var response in entry.Responses.Where(TransactionEntry.IsFinal))
        {
            if ((response!.Outcome.Status, response.RejectedNumber) != (entry.Result!.Outcome.Status, entry.Result.RejectedNumber))
            {
                yield return $"the copies of {entry} got different outcomes.";
            }

            var versions = entry.HasSucceeded ? run.StoredByWriter[entry.Number] : [];
            foreach (var value in versions.Where(value => response.Records.GetValueOrDefault(value.Key)?.Siblings is not [var version]
                || version.Dot != value.Dot))
            {
                yield return $"a response to {entry} lacks the version {value.Dot} of '{value.Key}'.";
            }
        }
    }

    internal static IEnumerable<string> CheckRead(TransactionRunLog run, TransactionEntry read)
    {
        var records = read.Result!.Records;
        foreach (var (key, _) in records.Where(pair => pair.Value.Siblings.Length > 1))
        {
            yield return $"{read} found siblings of '{key}'.";
        }

        var accounts = records.Where(pair => !Account.GroupKeys.Contains(pair.Key)).ToList();
        var hasAllAccounts = run.Stored.All(value => Account.GroupKeys.Contains(value.Key) || records.ContainsKey(value.Key));
        if (hasAllAccounts && accounts.Sum(pair => Account.Of(pair.Value).Balance) is not 0 and var sum)
        {
            yield return $"the balances in {read} add up to {sum}.";
        }

        if (records.ContainsKey(Account.GroupKeys[0]) && FindFaultInGroup(run, read) is { } fault)
        {
            yield return $"{read} {fault}";
        }
    }

    private static string? FindFaultInGroup(TransactionRunLog run, TransactionEntry read)
    {
        var writers = Account.GroupKeys.Select(key => Account.Of(read.Result!.Records[key]).Writers.LastOrDefault()).Distinct().ToList();
        var groupWrites =
            run.History.Where(entry => entry.HasWrites && Account.GroupKeys.Contains(entry.Transaction.Operations[0].Key)).ToList();
        var candidates = writers switch
        {
            [0] => groupWrites.FindAll(MayLeaveNoValue),
            [var writer] => [run.History[writer - 1]],

            // The keys' proposers have different clocks, so the values of one transaction do not expire at the same moment.
            [_, _] when writers.Contains(0) && MayLeaveNoValue(run.History[writers.Max() - 1]) => [run.History[writers.Max() - 1]],
            _ => null,
        };
        if (candidates is null)
        {
            return $"found the group's values of {string.Join(", ", writers.Select(writer => $"T{writer}"))}.";
        }

        var earlier = groupWrites.FindAll(entry => entry.HasSucceeded && entry.CompletedAt < read.InvokedAt);
        var isCurrent = (writers is [0] && earlier.Count == 0) || candidates.Exists(candidate =>
            !candidate.IsCertainlyNotApplied && candidate.InvokedAt < read.CompletedAt
            && !earlier.Exists(other => candidate.CompletedAt < other.InvokedAt));
        return isCurrent ? null : $"found the group's values of T{writers.Max()}, and missed {earlier.LastOrDefault()}.";

        static bool MayLeaveNoValue(TransactionEntry entry) =>
            entry.Transaction.Operations[^1] is { Verb: TransactionVerb.Delete } or { ExpiresAtMs: not 0 };
    }
}
