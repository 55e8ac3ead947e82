using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.StateStore;

/// <summary>
/// Compares actors and workflows of Dapr's .NET SDK on two state stores: three durable nodes, and Redis with an fsync for every write.
/// A sidecar has only one store for actors, so each store has its own application, sidecar, placement and scheduler. They take turns.
/// </summary>
internal sealed class ActorsRun(int connections, TimeSpan duration, bool warmsUp)
{
    private const int StepsPerWorkflow = 10;

    private static readonly string[] Stores = ["daprdynamo", "redis"];

    private static readonly Workload[] Workloads =
    [
        new("actor turns that write 1 key", 1, static client => $"/counters/one-{client}?keys=1"),
        new("actor turns that write 3 keys", 1, static client => $"/counters/three-{client}?keys=3"),
        new("workflow steps", StepsPerWorkflow, static _ => $"/sequences?activities={StepsPerWorkflow}"),
    ];

    internal static Command CreateCommand()
    {
        Option<int> connections = new("--connections") { Description = "How many connections send", DefaultValueFactory = _ => 16 };
        Option<int> seconds = new("--seconds") { Description = "How long each measurement takes", DefaultValueFactory = _ => 6 };
        Option<bool> cold = new("--cold") { Description = "Skip the warm-up, to check quickly that the benchmark runs" };
        Command command = new("actors", "Compare Dapr actors and workflows with Redis; needs daprd, placement, scheduler and Redis")
        {
            connections, seconds, cold,
        };
        command.SetAction((parsed, _) =>
            new ActorsRun(parsed.GetValue(connections), TimeSpan.FromSeconds(parsed.GetValue(seconds)), !parsed.GetValue(cold)).RunAsync());
        return command;
    }

    /// <summary>Runs the benchmark. The exit code is 1 if a request failed.</summary>
    private async Task<int> RunAsync()
    {
        DaprApplication.CheckPrerequisites();
        using var sockets = new TempFolder();
        using var redisFolder = new TempFolder();
        var redisPort = LoopbackPorts.FindFreeRange(1);
        await using var redis = await RedisProcess.StartAsync(redisPort, redisFolder.Path);
        await using var cluster = await NodeCluster.StartAsync(new());
        await using var component = await StateStoreProcess.StartAsync(sockets.Path);
        await using var ours = await StartAppAsync(sockets.Path, Stores[0], $"{{name: nodes, value: '{cluster.Nodes[0].Address}'}}");
        await using var baseline = await StartAppAsync(sockets.Path, Stores[1], $"{{name: redisHost, value: '127.0.0.1:{redisPort}'}}");
        DaprApplication[] apps = [ours, baseline];
        if (warmsUp)
        {
            ChildProcess[] others = [component, ours.App, baseline.App];
            await JitWarmUp.RunAsync(
                () => InterleavedLoad.MeasureAsync([.. Workloads.SelectMany(workload => LoadsOf(apps, workload))], JitWarmUp.BurstDuration),
                () => cluster.Nodes.Select(static node => node.ProcessorTime)
                    .Concat(others.Select(static process => process.Usage.ProcessorTime))
                    .Aggregate(static (sum, time) => sum + time));
        }

        var failures = 0L;
        foreach (var workload in Workloads)
        {
            var results = await InterleavedLoad.MeasureAsync(LoadsOf(apps, workload), duration);
            Print(workload, results);
            failures += results.Sum(static result => result.Failures);
        }

        return failures > 0 ? 1 : 0;
    }

    private static async Task<DaprApplication> StartAppAsync(string socketsFolder, string store, string metadata)
    {
        var component = StateSidecar.Component("statestore", $"state.{store}", $"{metadata}, {DaprApplication.ActorStateStoreEntry}");
        return await DaprApplication.StartAsync(["DaprDynamo.ActorApp.dll"], socketsFolder, [component]);
    }

    private static void Print(Workload workload, IReadOnlyList<RequestStatistics> results)
    {
        foreach (var (store, result) in Stores.Zip(results))
        {
            var rate = result.RequestsPerSecond * workload.UnitsPerRequest;
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{store}: {rate:N0} {workload.Unit} per second ({result})"));
        }

        var share = results[0].RequestsPerSecond / results[1].RequestsPerSecond;
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Share of the {Stores[1]} rate of {workload.Unit}: {share:0.00}"));
    }

    private Func<TimeSpan, Task<RequestStatistics>>[] LoadsOf(DaprApplication[] apps, Workload workload) =>
        Array.ConvertAll(apps, app => (Func<TimeSpan, Task<RequestStatistics>>)(turn => SendAsync(app, workload, turn)));

    private async Task<RequestStatistics> SendAsync(DaprApplication app, Workload workload, TimeSpan turn)
    {
        var statistics = new RequestStatistics();
        var latencies = Enumerable.Range(0, connections).Select(_ => statistics.CreateLatencyList()).ToList();
        await SteadyLoad.SendAsync(connections, rate: null, turn, async client =>
        {
            var sentAt = Stopwatch.GetTimestamp();
            using var response = await app.Http.PostAsync(workload.PathOf(client), content: null);
            statistics.RecordStatus((int)response.StatusCode);
            latencies[client].Add(Stopwatch.GetTimestamp() - sentAt);
        });
        statistics.Stop();
        return statistics;
    }

    private sealed record Workload(string Unit, int UnitsPerRequest, Func<int, string> PathOf);
}
