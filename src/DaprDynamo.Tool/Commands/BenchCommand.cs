using System.CommandLine;
using System.Globalization;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Load;
using DaprDynamo.Tool.Output;
using Spectre.Console;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>bench</c> command: measures a cluster's read and write throughput and latency.</summary>
internal static class BenchCommand
{
    private const int MaxDurationSeconds = 24 * 60 * 60;
    private const int MaxConnections = 1000;
    private const int MaxKeys = 1_000_000;

    internal static Command Create(CommandSet set)
    {
        var seconds = CreateIntegerOption("--seconds", "Duration of the benchmark, in seconds.", 10, 1, MaxDurationSeconds);
        var connections = CreateIntegerOption("--connections", "Number of concurrent requests.", 16, 1, MaxConnections);
        var keys = CreateIntegerOption("--keys", "Number of keys. A value below --connections is raised to match it.", 200, 1, MaxKeys);
        var size = CreateIntegerOption("--size", "Size of each value in bytes.", 128, 2, KeyApi.MaxValueSizeBytes);
        var reads = CreateIntegerOption("--reads", "Percentage of requests that are reads. The rest are writes.", 50, 0, 100);
        var command = new Command("bench", "Measures read and write throughput and latency, using temporary keys.")
        {
            seconds, connections, keys, size, reads,
        };
        return set.ConfigureKeyApiCommand(command, isMutating: false, async run =>
        {
            var plan = new LoadPlan(
                TimeSpan.FromSeconds(run.ValueOf(seconds)),
                run.ValueOf(connections),
                Math.Max(run.ValueOf(keys), run.ValueOf(connections)),
                run.ValueOf(size),
                run.ValueOf(reads));
            await using var cluster = await run.ConnectAsync();
            var report = await run.Terminal.ShowProgressAsync(
                "Starting", show => new LoadTest(cluster.Keys, plan, show).RunAsync(run.Stopping));
            await run.PrintAsync(report, CreateReportTable(report));

            if (report.FirstFailure is { } failure)
            {
                await run.Terminal.WriteMessageAsync(
                    $"{report.Reads.Failed + report.Writes.Failed} requests failed. First error: {failure}");
            }

            return report.Reads.Count + report.Writes.Count > 0 ? ExitCodes.Success : ExitCodes.Unavailable;
        });
    }

    private static Option<int> CreateIntegerOption(string name, string description, int value, int min, int max) =>
        new Option<int>(name) { Description = description, DefaultValueFactory = _ => value, HelpName = "number" }.InRange(min, max);

    private static Table CreateReportTable(LoadReport report)
    {
        var table = new Table().Border(TableBorder.Rounded).AddColumn("");
        foreach (var heading in new[] { "Per second", "p50 (ms)", "p90", "p99", "p99.9", "Max", "Failed" })
        {
            table.AddColumn(new TableColumn(heading).RightAligned());
        }

        AddRow(table, "Reads", report.Reads);
        AddRow(table, "Writes", report.Writes);
        return table;
    }

    private static void AddRow(Table table, string name, LoadStatistics statistics)
    {
        if (statistics.Count + statistics.Failed == 0)
        {
            return;
        }

        double[] latencies = [statistics.P50Ms, statistics.P90Ms, statistics.P99Ms, statistics.P999Ms, statistics.MaxMs];
        var latencyCells = latencies.Select(latency => FormatNumber(latency, "N1"));
        table.AddRow([name, FormatNumber(statistics.PerSecond, "N0"), .. latencyCells, FormatNumber(statistics.Failed, "N0")]);
    }

    private static string FormatNumber(double value, string format) => value.ToString(format, CultureInfo.InvariantCulture);
}
