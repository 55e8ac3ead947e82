using System.CommandLine;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.StateStore;

/// <summary>
/// Compares gets and sets through one real sidecar: the DaprDynamo component with three durable nodes, and Dapr's Redis component with an
/// fsync for every write. If Redis is not installed, Dapr's in-memory component takes its place.
/// </summary>
internal sealed class StateStoreRun(int connections, TimeSpan warmUp, TimeSpan duration)
{
    private const int KeysPerClient = 100;
    private const double BytesPerMiB = 1024 * 1024;

    private static readonly string Value = $"\"{new string('v', 126)}\"";

    internal static Command CreateCommand()
    {
        Option<int> connections = new("--connections") { Description = "How many connections send", DefaultValueFactory = _ => 32 };
        Option<int> warmUp = new("--warm-up") { Description = "How many seconds to warm up each request", DefaultValueFactory = _ => 25 };
        Option<int> seconds = new("--seconds") { Description = "How long each measurement takes", DefaultValueFactory = _ => 6 };
        Command command = new("state-store", "Compare the Dapr state store with Dapr's Redis component; needs daprd")
        {
            connections, warmUp, seconds,
        };
        command.SetAction((parsed, _) => new StateStoreRun(
            parsed.GetValue(connections), TimeSpan.FromSeconds(parsed.GetValue(warmUp)), TimeSpan.FromSeconds(parsed.GetValue(seconds)))
            .RunAsync());
        return command;
    }

    /// <summary>Runs the benchmark. The exit code is 1 if a request failed.</summary>
    private async Task<int> RunAsync()
    {
        Needs.Daprd();
        using var sockets = new TempFolder();
        using var redisFolder = new TempFolder();
        var redisPort = LoopbackPorts.FindFreeRange(1);
        await using var redis = StartRedisIfInstalled(redisPort, redisFolder.Path);
        await using var cluster = await NodeCluster.StartAsync(new());
        await using var component = await StateStoreProcess.StartAsync(sockets.Path);
        var (baselineName, baselineMetadata) =
            redis is null ? ("in-memory", "") : ("redis", $"{{name: redisHost, value: '127.0.0.1:{redisPort}'}}");
        await using var sidecar = await StateSidecar.StartAsync(
            sockets.Path,
            [
                StateSidecar.Component("daprdynamo", "state.daprdynamo", $"{{name: nodes, value: '{cluster.Nodes[0].Address}'}}"),
                StateSidecar.Component(baselineName, $"state.{baselineName}", baselineMetadata),
            ]);
        using var ours = CreateLoad(sidecar, "daprdynamo");
        using var baseline = CreateLoad(sidecar, baselineName);
        await ours.PrepareAsync(warmUp);

        // Dapr's own components are compiled ahead of time, so they need little warm-up.
        await baseline.PrepareAsync(TimeSpan.FromSeconds(1));

        Dictionary<string, Func<TimeSpan>> processorTimes = new()
        {
            ["sidecar"] = () => sidecar.Process.Usage.ProcessorTime,
            ["component"] = () => component.Usage.ProcessorTime,
            ["nodes"] = () => cluster.Nodes.Aggregate(TimeSpan.Zero, (sum, node) => sum + node.ProcessorTime),
            ["Redis"] = () => redis?.Usage.ProcessorTime ?? TimeSpan.Zero,
            ["clients"] = () => Environment.CpuUsage.TotalTime,
        };
        RequestStatistics[] results =
        [
            await MeasureAsync("daprdynamo gets", () => ours.MeasureGetsAsync(duration), processorTimes),
            await MeasureAsync($"{baselineName} gets", () => baseline.MeasureGetsAsync(duration), processorTimes),
            await MeasureAsync("daprdynamo sets", () => ours.MeasurePutsAsync(duration), processorTimes),
            await MeasureAsync($"{baselineName} sets", () => baseline.MeasurePutsAsync(duration), processorTimes),
        ];
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"Share of the {baselineName} rate: gets {results[0].RequestsPerSecond / results[1].RequestsPerSecond:0.00}, "
            + $"sets {results[2].RequestsPerSecond / results[3].RequestsPerSecond:0.00}. "
            + $"The component's resident memory: {component.Usage.MemorySizeBytes / BytesPerMiB:0} MiB."));
        return results.Any(static result => result.Failures > 0) ? 1 : 0;
    }

    private static ChildProcess? StartRedisIfInstalled(int port, string folder) => Programs.Find("redis-server") is { } program
        ? ChildProcess.StartProgram(
            "Redis",
            program,
            ["--port", $"{port}", "--bind", "127.0.0.1", "--appendonly", "yes", "--appendfsync", "always", "--save", ""],
            folder)
        : null;

    /// <summary>Runs one measurement, and prints its rate and each process's CPU time per request.</summary>
    private static async Task<RequestStatistics> MeasureAsync(
        string name, Func<Task<RequestStatistics>> measureAsync, Dictionary<string, Func<TimeSpan>> processorTimes)
    {
        var before = processorTimes.ToDictionary(process => process.Key, process => process.Value());
        var result = await measureAsync();
        var costs = processorTimes.Select(process => string.Create(
            CultureInfo.InvariantCulture,
            $"{process.Key} {(process.Value() - before[process.Key]).TotalMicroseconds / result.Requests:0}"));
        Console.WriteLine($"{name}: {result}\n  CPU time per request in µs: {string.Join(", ", costs)}");
        return result;
    }

    private StoreLoad CreateLoad(StateSidecar sidecar, string component)
    {
        var store = new Uri(sidecar.HttpAddress, $"/v1.0/state/{component}");
        return new([.. Enumerable.Range(0, connections).Select(number => new DaprStateClient(store, number, KeysPerClient, Value))]);
    }
}
