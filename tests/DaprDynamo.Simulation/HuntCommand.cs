using System.CommandLine;
using DaprDynamo.Simulation.Batches;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation;

/// <summary>
/// The <c>hunt</c> command, which reports how many seeds detect each injected bug, and how expensive each run is. A well-tuned workload
/// detects its bug with most seeds.
/// </summary>
internal static class HuntCommand
{
    internal static Command Create()
    {
        var bug = new Option<InjectedBug?>("--mistake")
        {
            Description = $"The bug to inject, a member of {nameof(InjectedBug)}. The default is each bug in turn.",
            HelpName = "bug",
        };
        var first = new Option<long>("--first") { Description = "The first seed.", DefaultValueFactory = _ => 1 };
        var seeds = new Option<int>("--seeds") { Description = "The number of seeds to run for each bug.", DefaultValueFactory = _ => 20 };
        var threads = new Option<int>("--threads")
        {
            Description = "The number of seeds to run in parallel.",
            DefaultValueFactory = _ => Environment.ProcessorCount,
        };
        var command = new Command("hunt", "Reports how many seeds detect each injected bug, and how many fail without it.")
        {
            bug, first, seeds, threads,
        };
        command.SetAction((parsed, cancellationToken) =>
        {
            foreach (var hunt in BugSearch.All.Where(hunt => parsed.GetValue(bug) is not { } one || hunt.Bug == one))
            {
                Survey(
                    hunt,
                    new BatchOptions(parsed.GetValue(first), parsed.GetValue(seeds), parsed.GetValue(threads), RepeatEvery: 0),
                    cancellationToken);
            }

            return Task.FromResult(0);
        });
        return command;
    }

    private static void Survey(BugSearch hunt, BatchOptions options, CancellationToken cancellationToken)
    {
        var cpuBefore = Environment.CpuUsage.TotalTime;
        var shown = 0;
        var failedWithout = 0;
        SeedThreads.ForEach(
            options.First,
            options.Count,
            options.Threads,
            seed =>
            {
                Interlocked.Add(ref shown, hunt.RunWithBug(seed) is null ? 0 : 1);
                var violations = hunt.RunWithoutBug(seed);
                if (violations is [var violation, ..])
                {
                    Interlocked.Increment(ref failedWithout);
                    Console.WriteLine($"Seed {seed} fails without the bug: {violation}");
                }

                return true;
            },
            cancellationToken);
        var cpuSeconds = (Environment.CpuUsage.TotalTime - cpuBefore).TotalSeconds / options.Count / 2;
        Console.WriteLine(string.Create(
            System.Globalization.CultureInfo.InvariantCulture,
            $"{hunt.Bug}: detected by {shown} of {options.Count} seeds, {failedWithout} fail without it, "
                + $"{cpuSeconds:F2} s of CPU per run"));
    }
}
