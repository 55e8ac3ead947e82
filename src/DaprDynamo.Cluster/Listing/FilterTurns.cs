using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Filtering;

namespace DaprDynamo.Cluster.Listing;

/// <summary>
/// Runs all of a node's evaluations of filters, as replica and as coordinator, one at a time and never on the caller's stack. Filters thus
/// occupy at most one thread, and never the loop that receives a peer's messages, so they can delay only each other.
/// </summary>
internal sealed class FilterTurns(TimeProvider time)
{
    // The work of a filter is the size of the values times its passes. Each turn is short, because other filters wait for it.
    private const long MaxWorkPerTurn = 1024 * 1024;

    private readonly AsyncSerializer _turns = new();

    /// <summary>Splits items into parts that each take one turn.</summary>
    internal static IEnumerable<List<T>> Split<T>(IReadOnlyList<T> items, ValueFilter filter, Func<T, long> sizeOf)
    {
        for (var next = 0; next < items.Count;)
        {
            List<T> part = [];
            for (var work = 0L; next < items.Count && work < MaxWorkPerTurn; next++)
            {
                part.Add(items[next]);
                work += sizeOf(items[next]) * filter.PassCount;
            }

            yield return part;
        }
    }

    /// <param name="cancellationToken">Checked when the turn begins. An evaluation that has begun keeps its turn until it ends.</param>
    /// <returns>Null if the deadline has passed before the turn began.</returns>
    internal Task<T[]?> RunAsync<T>(Func<ValueTask<T[]>> evaluate, Deadline deadline, CancellationToken cancellationToken) =>
        _turns.RunAsync(async () =>
        {
            await Task.Yield();
            cancellationToken.ThrowIfCancellationRequested();
            return deadline.HasPassed(time) ? null : await evaluate();
        });

    /// <summary>Makes the reads without a matching value "not found", and those that get no turn in time "overloaded".</summary>
    internal async Task<List<OperationResult>> ApplyAsync(
        IReadOnlyList<OperationResult> reads, ValueFilter filter, Deadline deadline, CancellationToken cancellationToken)
    {
        List<OperationResult> results = [];
        foreach (var part in Split(reads, filter, static read => read.Versions.ValuesSizeBytes))
        {
            var filtered = await RunAsync<OperationResult>(() => new([.. part.Select(Evaluate)]), deadline, cancellationToken);
            results.AddRange(filtered ?? part.Select(Reject));
        }

        return results;

        OperationResult Evaluate(OperationResult read) => read.Status == OperationStatus.Found && !filter.Matches(read.Versions)
            ? read with { Status = OperationStatus.NotFound }
            : read;

        static OperationResult Reject(OperationResult read) =>
            read.Status == OperationStatus.Found ? read with { Status = OperationStatus.Overloaded } : read;
    }
}
