using System.CommandLine;
using DaprDynamo.Simulation.Batches;
using DaprDynamo.Simulation.Runs;
using Spectre.Console;

namespace DaprDynamo.Simulation;

/// <summary>The simulator's command line.</summary>
internal static class SimulationCommand
{
    internal static RootCommand Create()
    {
        var seeds = new Option<int>("--seeds") { Description = "The number of seeds to run.", DefaultValueFactory = _ => 1_000 };
        var first = new Option<long>("--first") { Description = "The first seed.", DefaultValueFactory = _ => 1 };
        var threads = new Option<int>("--threads")
        {
            Description = "The number of seeds to run in parallel.",
            DefaultValueFactory = _ => Environment.ProcessorCount,
        };
        var repeatEvery = new Option<int>("--repeat-every")
        {
            Description = "Run every n-th seed twice to verify determinism; 0 disables this.",
            DefaultValueFactory = _ => 50,
        };
        var seed = new Option<long?>("--seed") { Description = "Run only this seed." };
        var trace = new Option<bool>("--trace") { Description = "With --seed: print every event." };
        var bug = new Option<InjectedBug>("--mistake")
        {
            Description = $"Inject this member of {nameof(InjectedBug)} into the nodes, and run the workload that is tuned to reveal it.",
            HelpName = "bug",
        };
        var focus = new Option<PairFocus?>("--focus") { Description = "Make every seed a run with pairs of faults in these protocols." };
        seeds.Validators.Add(result => RequireAtLeast(result, seeds, 1));
        threads.Validators.Add(result => RequireAtLeast(result, threads, 1));
        repeatEvery.Validators.Add(result => RequireAtLeast(result, repeatEvery, 0));
        var command = new RootCommand("Runs one cluster per seed on simulated time, network and disks, and checks its invariants.")
        {
            seeds, first, threads, repeatEvery, seed, trace, bug, focus, CreateNightly(), HuntCommand.Create(), ScaleCommand.Create(),
        };
        command.SetAction((parsed, cancellationToken) => Task.FromResult(parsed.GetValue(seed) is { } one
            ? RunOne(RunOptionsGenerator.Of(one, parsed.GetValue(bug), parsed.GetValue(focus)), parsed.GetValue(trace))
            : RunMany(
                new BatchOptions(
                    parsed.GetValue(first),
                    parsed.GetValue(seeds),
                    parsed.GetValue(threads),
                    parsed.GetValue(repeatEvery),
                    parsed.GetValue(bug),
                    parsed.GetValue(focus)),
                cancellationToken)));
        return command;
    }

    private static Command CreateNightly()
    {
        const int seedCount = 10_000;
        // Derive the default first seed from the current time, so that every nightly run tests new seeds.
        var first = new Option<long>("--first")
        {
            Description = "The first seed. The default is derived from the current time.",
            DefaultValueFactory = _ => DateTimeOffset.UtcNow.ToUnixTimeSeconds() * seedCount,
        };
        var threads = new Option<int>("--threads")
        {
            Description = "The number of seeds to run in parallel.",
            DefaultValueFactory = _ => Environment.ProcessorCount,
        };
        var command = new Command(
            "nightly", $"Runs {seedCount:N0} new seeds, then checks that each injected bug is caught within {BugSearch.MaxSeeds} seeds.")
        {
            first, threads,
        };
        command.SetAction((parsed, cancellationToken) =>
        {
            var from = parsed.GetValue(first);
            var threadCount = parsed.GetValue(threads);
            Console.WriteLine($"first seed {from}");
            var failed = RunMany(new BatchOptions(from, seedCount, threadCount, RepeatEvery: 50), cancellationToken);
            var areAllCaught = SearchForBugs(from, threadCount, cancellationToken);
            return Task.FromResult(areAllCaught && failed == 0 ? 0 : 1);
        });
        return command;
    }

    /// <summary>Searches for a seed that reveals each injected bug.</summary>
    /// <returns>True if every injected bug was detected.</returns>
    private static bool SearchForBugs(long first, int threads, CancellationToken cancellationToken)
    {
        var areAllCaught = true;
        foreach (var hunt in BugSearch.All)
        {
            var caught = hunt.FindRevealingSeed(first, threads, cancellationToken);
            areAllCaught &= caught is not null;
            Console.WriteLine(
                caught is var (seed, violation)
                    ? $"{hunt.Bug}: caught by seed {seed}: {violation.ReplaceLineEndings(" ")}"
                    : $"{hunt.Bug}: NOT CAUGHT in {BugSearch.MaxSeeds} seeds from {first}");
        }

        return areAllCaught;
    }

    private static void RequireAtLeast(System.CommandLine.Parsing.OptionResult result, Option<int> option, int min)
    {
        // Check only values that are numbers. The parser reports any other value itself, and reading it as a number here would throw.
        if (result.Tokens is [var token] && int.TryParse(token.Value, out var number) && number < min)
        {
            result.AddError($"{option.Name} must be {min} or more.");
        }
    }

    private static int RunOne(RunOptions options, bool withTrace)
    {
        foreach (var line in options.Describe())
        {
            Console.WriteLine(line);
        }

        var result = SimulationRun.Execute(options, withTrace ? new RunTrace(Console.Out) : null);
        foreach (var line in result.Coverage.DescribeVerdicts())
        {
            Console.WriteLine(line);
        }

        foreach (var violation in result.Violations)
        {
            Console.WriteLine($"VIOLATION {violation}");
        }

        Console.WriteLine(
            $"{result.SimulatedTime.TotalSeconds:N1} simulated seconds, {result.Events:N0} events, digest {result.Digest:x16}, "
                + $"{result.Violations.Count} violations");
        return result.Passed ? 0 : 1;
    }

    private static int RunMany(BatchOptions options, CancellationToken cancellationToken)
    {
        var report = new BatchReport(AnsiConsole.Console);
        var began = TimeProvider.System.GetTimestamp();
        var tally = report.Run(options, cancellationToken);
        report.ShowSummary(tally, TimeProvider.System.GetElapsedTime(began));
        return tally.FailureCount == 0 && tally.SeedCount == options.Count ? 0 : 1;
    }
}
