using System.Globalization;
using DaprDynamo.Core.Filtering;

namespace DaprDynamo.Simulation.Clients;

/// <summary>
/// A filter of the numbers that clients write, with its meaning as a set of ranges, so that checkers need not trust the evaluator. An index
/// can serve it only if each range has one number.
/// </summary>
internal sealed record NumberFilter(IReadOnlyList<(int Min, int Max)> Ranges)
{
    internal ValueFilter Filter { get; } = ValueFilter.Parse(string.Join(" || ", Ranges.Select(static range => range.Min == range.Max
        ? string.Create(CultureInfo.InvariantCulture, $"@ == {range.Min}")
        : string.Create(CultureInfo.InvariantCulture, $"@ >= {range.Min} && @ <= {range.Max}"))));

    /// <summary>Returns whether an operation writes a matching value. See <see cref="HistoryEntry.ValueOf"/>.</summary>
    internal bool Accepts(HistoryEntry entry) =>
        entry.Value is not null && Ranges.Any(range => entry.Number >= range.Min && entry.Number <= range.Max);
}
