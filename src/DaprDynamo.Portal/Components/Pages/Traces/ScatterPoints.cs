using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>
/// Encodes requests as a flat array of numbers for the scatter plot. The format is compact because every open page receives it.
/// </summary>
internal static class ScatterPoints
{
    /// <summary>The number of array elements per point: ID, start (Unix ms), duration (ms), and 1 for an error or else 0.</summary>
    internal const int ArrayElementsPerPoint = 4;

    /// <summary>The maximum number of points that one query of history returns. It exceeds the number of cells that are in use.</summary>
    internal const int MaxPoints = 12_000;

    // The size of the downsampling grid, which roughly matches the plot's resolution. Requests in the same cell are drawn as one point.
    private const int GridColumnCount = 240;
    private const double GridRowsPerPowerOfTen = 6;

    /// <summary>
    /// Encodes the traces as one flat array for the scatter plot, with <see cref="ArrayElementsPerPoint"/> numbers per trace.
    /// </summary>
    internal static double[] Encode(IEnumerable<RequestTrace> traces) => [.. traces.SelectMany(PointOf)];

    /// <summary>
    /// Returns a stateful filter that accepts one request per cell of the grid, so that errors and outliers remain visible. It rejects
    /// watches that ended normally, because their duration is not a latency.
    /// </summary>
    /// <param name="timeSpan">The length of the plot's time axis.</param>
    internal static Func<RequestTrace, bool> CreateOverlapFilter(TimeSpan timeSpan)
    {
        var columnWidthMs = Math.Max(timeSpan.TotalMilliseconds / GridColumnCount, 1);
        var usedCells = new HashSet<(long Column, int Row, bool IsError)>();
        return trace => (trace.LatencyMs is not null || trace.IsError) && usedCells.Add((
            (long)(trace.At.ToUnixTimeMilliseconds() / columnWidthMs),
            (int)Math.Round(Math.Log10(Math.Max(DurationMsOf(trace), 0.1)) * GridRowsPerPowerOfTen),
            trace.IsError));
    }

    /// <summary>Returns the duration at which a request is plotted, in milliseconds.</summary>
    internal static double DurationMsOf(RequestTrace trace) => Math.Round(trace.LatencyMs ?? trace.Request.DurationMs, 1);

    private static double[] PointOf(RequestTrace trace) =>
        [trace.FirstAssignedId, trace.At.ToUnixTimeMilliseconds(), DurationMsOf(trace), trace.IsError ? 1 : 0];
}
