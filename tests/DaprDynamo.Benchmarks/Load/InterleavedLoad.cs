namespace DaprDynamo.Benchmarks.Load;

/// <summary>
/// Runs several loads in turns that are much shorter than a second. A virtual machine's speed can halve and recover within a second, when
/// another tenant uses the same core. Longer turns would attribute that to one of the systems. Their order rotates, so that none always
/// runs first.
/// </summary>
internal static class InterleavedLoad
{
    private static readonly TimeSpan TurnDuration = TimeSpan.FromMilliseconds(200);

    /// <summary>Measures each load for the given total time.</summary>
    /// <param name="loads">Functions that each send requests for a given time.</param>
    /// <param name="duration">How long each load runs in all.</param>
    /// <param name="takesOneTurn">For contended retry loops, which take seconds to end, with ever fewer rivals.</param>
    /// <returns>The statistics of each load.</returns>
    public static async Task<IReadOnlyList<RequestStatistics>> MeasureAsync(
        IReadOnlyList<Func<TimeSpan, Task<RequestStatistics>>> loads, TimeSpan duration, bool takesOneTurn = false)
    {
        var turnDuration = takesOneTurn ? duration : TurnDuration;
        var turns = loads.Select(static _ => new List<RequestStatistics>()).ToList();
        for (var elapsed = TimeSpan.Zero; elapsed < duration; elapsed += turnDuration)
        {
            var first = turns[0].Count;
            foreach (var index in Enumerable.Range(first, loads.Count).Select(number => number % loads.Count))
            {
                turns[index].Add(await loads[index](turnDuration));
            }
        }

        return turns.ConvertAll(RequestStatistics.Combine);
    }
}
