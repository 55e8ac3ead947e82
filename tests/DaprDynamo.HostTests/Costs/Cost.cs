namespace DaprDynamo.HostTests.Costs;

/// <summary>The resources that the client and all nodes together use for one operation. None of them depends on speed.</summary>
/// <param name="Messages">Requests between nodes. Their responses are not counted.</param>
/// <param name="Fsyncs">Syncs of the write-ahead logs and of SQLite's files.</param>
/// <param name="WrittenBytes">Bytes written to those files.</param>
/// <param name="AllocatedBytes">Bytes allocated on the managed heap.</param>
internal readonly record struct Cost(long Messages, long Fsyncs, long WrittenBytes, long AllocatedBytes)
{
    /// <summary>The columns of a table of costs, in the order of the constructor's parameters.</summary>
    internal static readonly IReadOnlyList<CostColumn> Columns =
    [
        new("Messages", cost => cost.Messages),
        new("Fsyncs", cost => cost.Fsyncs),
        new("Bytes written", cost => cost.WrittenBytes),
        new("Bytes allocated", cost => cost.AllocatedBytes) { IsAllocation = true },
    ];

    /// <summary>Creates a cost by computing the value of each column.</summary>
    internal static Cost FromColumns(Func<CostColumn, long> valueOf) =>
        new(valueOf(Columns[0]), valueOf(Columns[1]), valueOf(Columns[2]), valueOf(Columns[3]));

    /// <summary>
    /// Takes several samples, and returns the typical value of each column. That excludes work that only some executions do, such as
    /// running code for the first time, or growing a pool or a file.
    /// </summary>
    internal static Cost TypicalOf(int sampleCount, Func<Cost> takeSample)
    {
        List<Cost> samples = [.. Enumerable.Range(0, sampleCount).Select(_ => takeSample())];

        // Use the median, but the lower quartile for allocations, because far more executions have extra allocations than fewer.
        return FromColumns(column => samples.Select(column.Of).Order().ElementAt(sampleCount / (column.IsAllocation ? 4 : 2)));
    }
}

/// <summary>One kind of resource in a <see cref="Cost"/>.</summary>
internal sealed record CostColumn(string Title, Func<Cost, long> Of)
{
    /// <summary>Whether the resource is allocated memory, which also depends on the compiler, the runtime and their pools.</summary>
    internal bool IsAllocation { get; init; }
}

/// <summary>The cost of one kind of operation.</summary>
internal sealed record CostRow(string Operation, Cost Cost);
