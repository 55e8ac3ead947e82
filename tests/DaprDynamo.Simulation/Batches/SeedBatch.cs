using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Batches;

/// <summary>Runs a range of seeds and aggregates their results.</summary>
internal static class SeedBatch
{
    internal static BatchTally Run(BatchOptions options, CancellationToken cancellationToken, Action<BatchTally>? onSeedCompleted = null)
    {
        var tally = new BatchTally();
        SeedThreads.ForEach(
            options.First,
            options.Count,
            options.Threads,
            seed =>
            {
                var repeat = options.RepeatEvery > 0 && (seed - options.First) % options.RepeatEvery == 0;
                tally.Add(RunCatchingExceptions(seed, options), repeat ? RunCatchingExceptions(seed, options) : null);
                onSeedCompleted?.Invoke(tally);
                return true;
            },
            cancellationToken);
        return tally;
    }

    /// <summary>Runs one seed, and reports an exception as a failure of that seed, so that the rest of the batch continues.</summary>
    private static RunResult RunCatchingExceptions(long seed, BatchOptions options)
    {
        try
        {
            return SimulationRun.Execute(RunOptionsGenerator.Of(seed, options.Bug, options.Focus));
        }
        catch (Exception exception)
        {
            return new RunResult(RunOptionsGenerator.Of(seed, options.Bug, options.Focus))
            {
                Violations = [$"The simulator threw an exception: {exception}"],
                Digest = 0,
                SimulatedTime = TimeSpan.Zero,
                Events = 0,
                Operations = [],
                Faults = new(),
                Network = new(),
                EngineStatistics = new Dictionary<string, long>(),
                Disks = new(),
            };
        }
    }
}
