using System.CommandLine;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.StateStore;

/// <summary>
/// Compares gets and sets through one real sidecar: the DaprDynamo component with three durable nodes, and Dapr's Redis component with an
/// fsync for every write. If Redis is not installed, Dapr's in-memory component takes its place. The two take short turns.
/// </summary>
internal sealed class StateStoreRun(int connections, TimeSpan duration, bool usesTool, string? publishedFolder)
{
    private const int KeysPerClient = 100;
    private const double BytesPerMiB = 1024 * 1024;

    private static readonly string Value = $"\"{new string('v', 126)}\"";

    internal static Command CreateCommand()
    {
        Option<int> connections = new("--connections") { Description = "How many connections send", DefaultValueFactory = _ => 32 };
        Option<int> seconds = new("--seconds") { Description = "How long each measurement takes", DefaultValueFactory = _ => 6 };
        Option<bool> tool = new("--tool") { Description = "Run 'daprdynamo state-store' instead of the container image's program" };
        Option<string?> program = new("--program") { Description = "The folder of another build of the state store, to run instead" };
        Command command = new("state-store", "Compare the Dapr state store with Dapr's Redis component; needs daprd")
        {
            connections, seconds, tool, program, ColdRun.Option,
        };
        command.SetAction((parsed, _) => new StateStoreRun(
            parsed.GetValue(connections),
            TimeSpan.FromSeconds(parsed.GetValue(seconds)),
            parsed.GetValue(tool),
            parsed.GetValue(program) is { } folder ? Path.GetFullPath(folder) : null).RunAsync());
        return command;
    }

    /// <summary>Runs the benchmark. The exit code is 1 if a request failed.</summary>
    private async Task<int> RunAsync()
    {
        Needs.Daprd();
        using var sockets = new TempFolder();
        using var redisFolder = new TempFolder();
        var redisPort = LoopbackPorts.FindFreeRange(1);
        await using var redis = Programs.Find("redis-server") is null ? null : await RedisProcess.StartAsync(redisPort, redisFolder.Path);
        await using var cluster = await NodeCluster.StartAsync(new());
        await using var component = await StateStoreProcess.StartAsync(sockets.Path, usesTool, publishedFolder);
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
        await ours.CreateKeysAsync();
        await baseline.CreateKeysAsync();
        Dictionary<string, Func<TimeSpan>> processorTimes = new()
        {
            ["sidecar"] = () => sidecar.Process.Usage.ProcessorTime,
            ["component"] = () => component.Usage.ProcessorTime,
            ["nodes"] = () => cluster.ProcessorTime,
            ["Redis"] = () => redis?.Usage.ProcessorTime ?? TimeSpan.Zero,
            ["clients"] = () => Environment.CpuUsage.TotalTime,
        };

        // Dapr's own components are compiled ahead of time, so they need no warm-up.
        await JitWarmUp.RunAsync(
            async () =>
            {
                await ours.MeasurePutsAsync(JitWarmUp.BurstDuration);
                await ours.MeasureGetsAsync(JitWarmUp.BurstDuration);
            },
            () => processorTimes.Values.Aggregate(TimeSpan.Zero, static (sum, read) => sum + read()));

        (string Name, StoreLoad Load)[] systems = [("daprdynamo", ours), (baselineName, baseline)];
        var failures = await CompareAsync("gets", static (load, turn) => load.MeasureGetsAsync(turn), systems, processorTimes);
        failures += await CompareAsync("sets", static (load, turn) => load.MeasurePutsAsync(turn), systems, processorTimes);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture, $"The component's resident memory: {component.Usage.MemorySizeBytes / BytesPerMiB:0} MiB."));
        return failures > 0 ? 1 : 0;
    }

    /// <summary>Measures one kind of request, and prints each system's rate and the CPU time that each process used in its turns.</summary>
    /// <returns>The number of failed requests.</returns>
    private async Task<long> CompareAsync(
        string requests,
        Func<StoreLoad, TimeSpan, Task<RequestStatistics>> sendAsync,
        (string Name, StoreLoad Load)[] systems,
        Dictionary<string, Func<TimeSpan>> processorTimes)
    {
        var usedTimes = Array.ConvertAll(systems, _ => processorTimes.Keys.ToDictionary(static name => name, static _ => TimeSpan.Zero));
        var results = await InterleavedLoad.MeasureAsync(
            [.. Enumerable.Range(0, systems.Length).Select(index => (Func<TimeSpan, Task<RequestStatistics>>)(t => TurnAsync(index, t)))],
            duration);
        foreach (var (system, result, used) in systems.Zip(results, usedTimes))
        {
            var costs = used.Select(process =>
                string.Create(CultureInfo.InvariantCulture, $"{process.Key} {process.Value.TotalMicroseconds / result.Requests:0}"));
            Console.WriteLine($"{system.Name} {requests}: {result}\n  CPU time per request in µs: {string.Join(", ", costs)}");
        }

        var share = results[0].RequestsPerSecond / results[^1].RequestsPerSecond;
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Share of the {systems[^1].Name} rate of {requests}: {share:0.00}"));
        return results.Sum(static result => result.Failures);

        async Task<RequestStatistics> TurnAsync(int index, TimeSpan turn)
        {
            var before = processorTimes.ToDictionary(static process => process.Key, static process => process.Value());
            var result = await sendAsync(systems[index].Load, turn);
            foreach (var (name, read) in processorTimes)
            {
                usedTimes[index][name] += read() - before[name];
            }

            return result;
        }
    }

    private StoreLoad CreateLoad(StateSidecar sidecar, string component)
    {
        var store = new Uri(sidecar.HttpAddress, $"/v1.0/state/{component}");
        return new([.. Enumerable.Range(0, connections).Select(number => new DaprStateClient(store, number, KeysPerClient, Value))]);
    }
}
