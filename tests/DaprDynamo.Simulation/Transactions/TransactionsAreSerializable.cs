using System.Collections.Immutable;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>
/// Checks that the requests on accounts are strictly serializable. A request follows the writer of each version that it has read, checked
/// or replaced, and precedes the writer of the next one. It also follows every request that completed before it began. A serial order
/// exists exactly if these dependencies have no cycle.
/// </summary>
internal sealed class TransactionsAreSerializable
{
    private readonly TransactionRunLog _run;
    private readonly Dictionary<Key, ImmutableArray<int>> _writers;
    private readonly Dictionary<int, HashSet<int>> _successors = [];
    private readonly List<string> _violations = [];

    private TransactionsAreSerializable(TransactionRunLog run)
    {
        _run = run;
        _writers = run.Stored.Where(value => !Account.GroupKeys.Contains(value.Key)).GroupBy(value => value.Key)
            .ToDictionary(ofKey => ofKey.Key, ofKey => ofKey.Select(value => value.Account.Writers).MaxBy(writers => writers.Length));
    }

    internal static IEnumerable<string> Check(TransactionRunLog run)
    {
        var graph = new TransactionsAreSerializable(run);
        graph.CheckVersionsFormChains();
        var known = run.History.Where(entry => entry.Result is not null || run.HasTakenEffect(entry)).ToList();
        foreach (var entry in known)
        {
            graph.AddDependencies(entry);
            foreach (var earlier in known.Where(earlier => earlier.CompletedAt < entry.InvokedAt))
            {
                graph.AddEdge(earlier.Number, entry.Number);
            }
        }

        return graph.FindCycle() is { } cycle
            ? [.. graph._violations, $"each must precede the next: {string.Join("; ", cycle.Select(each => run.History[each - 1]))}."]
            : graph._violations;
    }

    private ImmutableArray<int> WritersOf(Key key) => _writers.GetValueOrDefault(key, []);

    private void CheckVersionsFormChains() => _violations.AddRange(_run.Stored
        .Where(value => _writers.ContainsKey(value.Key) && !WritersOf(value.Key).AsSpan().StartsWith(value.Account.Writers.AsSpan()))
        .Select(value => $"the version {value.Account} of '{value.Key}' was lost."));

    private void AddDependencies(TransactionEntry entry)
    {
        if (!_run.HasTakenEffect(entry))
        {
            AddRejection(entry);
            return;
        }

        var versions = entry.HasWrites
            ? entry.ExpectedVersions
            : entry.Result!.Records.Where(pair => !Account.GroupKeys.Contains(pair.Key))
                .ToDictionary(pair => pair.Key, pair => Account.Of(pair.Value).Writers.Length);
        foreach (var (key, count) in versions)
        {
            var writers = WritersOf(key);
            if (count > writers.Length)
            {
                _violations.Add($"{entry} saw a version of '{key}' that no record has had.");
                continue;
            }

            AddEdge(writers.ElementAtOrDefault(count - 1), entry.Number);
            AddEdge(entry.Number, writers.ElementAtOrDefault(count));
        }
    }

    private void AddRejection(TransactionEntry entry)
    {
        var key = entry.Transaction.Operations.ElementAtOrDefault(entry.Result!.RejectedNumber - 1)?.Key;
        if (key is null)
        {
            _violations.Add($"the rejection of {entry} names no operation.");
        }
        else if (entry.ExpectedVersions.TryGetValue(key, out var count))
        {
            var rival = WritersOf(key).ElementAtOrDefault(count);
            AddEdge(rival, entry.Number);
            _violations.AddRange(rival == 0 ? [$"{entry} was rejected, although '{key}' never changed."] : []);
        }
    }

    /// <summary>Adds a dependency, unless one end is 0 for "no request".</summary>
    private void AddEdge(int from, int to)
    {
        if (from != 0 && to != 0 && from != to)
        {
            _successors.TryAdd(from, []);
            _successors[from].Add(to);
        }
    }

    private List<int>? FindCycle()
    {
        var finished = new HashSet<int>();
        var path = new List<int>();
        return _successors.Keys.Select(Visit).FirstOrDefault(cycle => cycle is not null);

        List<int>? Visit(int number)
        {
            if (finished.Contains(number))
            {
                return null;
            }

            if (path.Contains(number))
            {
                return [.. path[path.IndexOf(number)..], number];
            }

            path.Add(number);
            var cycle = _successors.GetValueOrDefault(number, []).Select(Visit).FirstOrDefault(found => found is not null);
            path.RemoveAt(path.Count - 1);
            finished.Add(number);
            return cycle;
        }
    }
}
