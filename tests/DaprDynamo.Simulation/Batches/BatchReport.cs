using System.Globalization;
using Spectre.Console;

namespace DaprDynamo.Simulation.Batches;

/// <summary>Prints the progress and the summary of a batch of simulation runs, one run per random seed.</summary>
internal sealed class BatchReport(IAnsiConsole console)
{
    private const int MaxShownFailures = 20;
    private const int MaxViolationLength = 2_000;
    private static readonly TimeSpan ProgressLineInterval = TimeSpan.FromSeconds(10);

    /// <summary>Runs the batch with a progress bar, or with periodic progress lines if the output is redirected.</summary>
    internal BatchTally Run(BatchOptions options, CancellationToken cancellationToken)
    {
        if (Console.IsOutputRedirected)
        {
            return RunWithProgressLines(options, cancellationToken);
        }

        return console.Progress()
            .Columns(
                new TaskDescriptionColumn(),
                new ProgressBarColumn(),
                new PercentageColumn(),
                new RemainingTimeColumn(),
                new SpinnerColumn())
            .Start(context =>
            {
                var bar = context.AddTask("seeds", maxValue: options.Count);
                return SeedBatch.Run(options, cancellationToken, tally =>
                {
                    bar.Increment(1);
                    bar.Description = tally.FailureCount == 0 ? "seeds" : $"[red]seeds, {tally.FailureCount} failed[/]";
                });
            });
    }

    internal void ShowSummary(BatchTally tally, TimeSpan elapsed)
    {
        WriteLine($"{tally.SeedCount:N0} seeds, {tally.RepeatedSeedCount:N0} of them run twice");
        WriteLine($"{tally.SimulatedTime.TotalHours:N1} simulated hours, {tally.Events:N0} events");
        WriteLine($"{tally.Operations.Values.Sum():N0} operations: {FormatCounts(tally.Operations)}");
        WriteLine($"faults: {FormatCounts(tally.Faults)}");
        foreach (var line in tally.Pairs.Describe())
        {
            WriteLine($"{line}");
        }

        WriteLine($"engines: {FormatCounts(tally.EngineStatistics)}");
        var coverage = tally.Coverage;
        WriteLine($"reads: {coverage.Reads:N0} checked, {coverage.ReadsDuringChanges:N0} of them during a ring change");
        WriteLine($"listings: {coverage.Lists:N0} checked");
        WriteLine($"copy counts: {coverage.WritesChecked:N0} writes checked in {coverage.RunsWithCopyChecks:N0} runs");
        WriteLine($"disk polls during ring changes: {coverage.PollsDuringChanges:N0}");
        WriteLine($"runs with ring changes: {coverage.RunsWithChanges:N0} checked for reads");
        WriteLine($"mirrors: {coverage.MirrorEvents:N0} events checked, {coverage.MirrorGaps:N0} gaps");
        WriteLine($"runs that reached each check:");
        foreach (var line in coverage.DescribeVerdicts())
        {
            WriteLine($"  {line}");
        }

        WriteLine($"{tally.SeedCount / elapsed.TotalSeconds:N1} seeds per second, {elapsed.TotalSeconds:N1} s");
        WriteLine($"digest {tally.Digest:x16}");
        WriteLine($"{tally.FailureCount} failures");
        foreach (var failure in tally.Failures.Take(MaxShownFailures))
        {
            var violation = failure.Violation.Length <= MaxViolationLength
                ? failure.Violation
                : failure.Violation[..MaxViolationLength] + "...";
            WriteLine($"  seed {failure.Seed} ({failure.Violations} violations): {violation}");
        }

        if (tally.FailureCount > 0)
        {
            WriteLine($"To replay a seed, replace '--seeds' and '--first' with '--seed NUMBER'. Add '--trace' to print every event.");
        }
    }

    private BatchTally RunWithProgressLines(BatchOptions options, CancellationToken cancellationToken)
    {
        var gate = new Lock();
        var lastAt = TimeProvider.System.GetTimestamp();
        return SeedBatch.Run(options, cancellationToken, tally =>
        {
            lock (gate)
            {
                if (TimeProvider.System.GetElapsedTime(lastAt) >= ProgressLineInterval)
                {
                    lastAt = TimeProvider.System.GetTimestamp();
                    // Print the failed seeds immediately, so that they can be investigated while the batch continues.
                    var failed = string.Join(", ", tally.Failures.Take(MaxShownFailures).Select(failure => failure.Seed));
                    var separator = failed.Length > 0 ? ": " : "";
                    WriteLine($"{tally.SeedCount:N0} of {options.Count:N0} seeds, {tally.FailureCount} failed{separator}{failed}");
                }
            }
        });
    }

    private static string FormatCounts(IReadOnlyDictionary<string, long> counts) =>
        string.Join(
            ", ",
            counts.Where(count => count.Value > 0).Select(
                count => string.Create(CultureInfo.InvariantCulture, $"{count.Value:N0} {count.Key}")));

    // Writes directly to the output, because Spectre.Console's markup parser would misread the brackets in violation messages.
    private void WriteLine(FormattableString line) => console.Profile.Out.Writer.WriteLine(line.ToString(CultureInfo.InvariantCulture));
}
