using System.Globalization;
using DaprDynamo.Simulation.Faults;

namespace DaprDynamo.Simulation.Batches;

/// <summary>Counts the runs that reached each pair of faults, to show which combinations a batch has not tested.</summary>
internal sealed class PairCoverage
{
    private readonly HashSet<FaultPair> _pairs = [];
    private readonly Dictionary<(ProtocolStep First, ProtocolStep Second), int> _runsBySteps = [];
    private readonly Dictionary<(FaultKind First, FaultKind Second), int> _runsByKinds = [];

    /// <summary>Adds the pairs of one run.</summary>
    internal void Add(IReadOnlyCollection<FaultPair> pairs)
    {
        _pairs.UnionWith(pairs);
        Count(_runsBySteps, pairs.Select(pair => (pair.First.Step, pair.Second.Step)));
        Count(_runsByKinds, pairs.Select(pair => (pair.First.Kind, pair.Second.Kind)));
    }

    /// <summary>Formats one table by step and one by kind of fault.</summary>
    internal IEnumerable<string> Describe() => _pairs.Count == 0
        ? ["pairs of faults: none"]
        :
        [
            $"pairs of faults: {_pairs.Count} distinct. Runs by first fault (row) and second fault (column):",
            .. FormatTable(_runsBySteps, Enum.GetValues<ProtocolStep>()),
            .. FormatTable(_runsByKinds, [.. _runsByKinds.Keys.SelectMany(pair => new[] { pair.First, pair.Second }).Distinct().Order()]),
        ];

    private static void Count<T>(Dictionary<(T, T), int> runs, IEnumerable<(T, T)> pairs)
    {
        foreach (var pair in pairs.Distinct())
        {
            runs[pair] = runs.GetValueOrDefault(pair) + 1;
        }
    }

    private static IEnumerable<string> FormatTable<T>(Dictionary<(T, T), int> runs, T[] labels) => labels
        .Select((first, index) => FormatRow($"{index + 1,4} {first}", labels.Select(second => runs.GetValueOrDefault((first, second)))))
        .Prepend(FormatRow("", Enumerable.Range(1, labels.Length)));

    private static string FormatRow(string label, IEnumerable<int> cells) =>
        $"{label,-21}{string.Concat(cells.Select(cell => $" {(cell == 0 ? "-" : cell.ToString(CultureInfo.InvariantCulture)),4}"))}";
}
