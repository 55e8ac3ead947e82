using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>
/// Encodes requests as a flat array of numbers for the scatter plot. The format is compact because every open page receives it.
/// </summary>
internal static class ScatterPoints
{
    /// <summary>The number of array elements per point: ID, start (Unix ms), duration (ms), and 1 for a failure or else 0.</summary>
    internal const int ArrayElementsPerPoint = 4;

    // The number of time columns in the downsampling grid, which roughly matches the plot's resolution. Requests in the same grid cell are
    // drawn as one point.
    private const int GridColumnCount = 400;
    private const double GridRowsPerPowerOfTen = 8;

    /// <summary>
    /// Encodes the traces as one flat array for the scatter plot, with <see cref="ArrayElementsPerPoint"/> numbers per trace.
    /// </summary>
    internal static double[] Encode(IEnumerable<RequestTrace> traces) => [.. traces.SelectMany(PointOf)];

    private static double[] PointOf(RequestTrace trace) =>
        [trace.FirstAssignedId, trace.At.ToUnixTimeMilliseconds(), Math.Round(trace.Request.DurationMs, 1), trace.Request.IsFailure
            ? 1
            : 0];

    /// <summary>Drops requests whose points would overlap others. Failures and outliers remain visible.</summary>
    internal static IEnumerable<RequestTrace> Downsample(IReadOnlyList<RequestTrace> latestFirst)
    {
        if (latestFirst.Count == 0)
        {
            return [];
        }

        var last = latestFirst[0].At;
        var first = latestFirst[^1].At;
        var width = Math.Max((last - first).TotalMilliseconds / GridColumnCount, 1);
        return latestFirst.DistinctBy(trace => (
            (int)((trace.At - first).TotalMilliseconds / width),
            (int)Math.Round(Math.Log10(Math.Max(trace.Request.DurationMs, 0.01)) * GridRowsPerPowerOfTen),
            trace.Request.IsFailure));
    }
}
