using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.StateStore;

/// <summary>The options of the <c>actors</c> benchmark.</summary>
/// <param name="Baseline">The folder of another build, with the subfolders <c>node</c> and <c>state-store</c>; null for none.</param>
internal sealed record ActorsOptions(
    ActorWorkload[] Workloads, PeerStore[] ExcludedStores, string? Baseline, int Connections, TimeSpan Duration);

/// <summary>
/// Compares the rate and the CPU time of actors and workflows of Dapr's .NET SDK on several state stores, which take turns. A store's CPU
/// time includes the work that it defers to the turns of the others, but not what it would have used there while idle. The total
/// adds Dapr's processes and the application, because together they limit the rate that a user gets.
/// </summary>
internal sealed class ActorsRun(ActorsOptions options)
{
    // Longer than the interval of the nodes' heartbeats and gossip.
    private static readonly TimeSpan IdleSampleDuration = TimeSpan.FromSeconds(3);

    private readonly List<ActorStore> _stores = [];

    internal static Command CreateCommand()
    {
        Option<ActorWorkload[]> workloads = new("--requests")
        {
            Description = "The workloads to measure",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => Enum.GetValues<ActorWorkload>(),
        };
        Option<PeerStore[]> excluded = new("--without")
        {
            Description = "The stores to leave out",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [],
        };
        var baseline = DynamoServers.CreateBaselineOption();
        Option<int> connections = new("--connections") { Description = "How many connections send", DefaultValueFactory = _ => 16 };
        Option<int> seconds = new("--seconds")
        {
            Description = "How long each store is measured per workload; for purges, how many each connection sends",
            DefaultValueFactory = _ => 6,
        };
        Command command = new("actors", "Compare Dapr actors and workflows with PostgreSQL and Redis; needs daprd, placement and scheduler")
        {
            workloads, excluded, baseline, connections, seconds, ColdRun.Option,
        };
        command.SetAction((parsed, _) => new ActorsRun(new(
            parsed.GetValue(workloads)!,
            parsed.GetValue(excluded)!,
            parsed.GetValue(baseline)?.FullName,
            parsed.GetValue(connections),
            TimeSpan.FromSeconds(parsed.GetValue(seconds)))).RunAsync());
        return command;
    }

    /// <summary>Runs the benchmark. The exit code is 1 if a request failed.</summary>
    private async Task<int> RunAsync()
    {
        DaprApplication.CheckPrerequisites();
        try
        {
            await StartStoresAsync();
            var load = new ActorLoad(_stores, options.Connections);
            await WarmUpAsync(load);

            var failures = 0L;
            foreach (var workload in options.Workloads)
            {
                await load.PrepareAsync(workload, options.Duration);
                var results = await MeasureAsync(load, workload);
                Print(workload, results);
                failures += results.Sum(static result => result.Requests.Failures);
            }

            return failures > 0 ? 1 : 0;
        }
        finally
        {
            foreach (var store in _stores)
            {
                await store.DisposeAsync();
            }
        }
    }

    private async Task StartStoresAsync()
    {
        _stores.Add(await ActorStore.StartDynamoAsync(baselineFolder: null));
        if (options.Baseline is not null)
        {
            _stores.Add(await ActorStore.StartDynamoAsync(options.Baseline));
        }

        foreach (var peer in Enum.GetValues<PeerStore>().Except(options.ExcludedStores))
        {
            _stores.Add(await ActorStore.StartAsync(peer));
        }
    }

    private Task WarmUpAsync(ActorLoad load) => JitWarmUp.RunAsync(
        async () =>
        {
            foreach (var workload in options.Workloads)
            {
                await load.PrepareAsync(workload, JitWarmUp.BurstDuration);
                await load.SendAsync(workload, JitWarmUp.BurstDuration);
            }
        },
        ReadTotalProcessorTime);

    private TimeSpan ReadTotalProcessorTime() =>
        _stores.Aggregate(TimeSpan.Zero, static (sum, store) => sum + store.ProcessorTime + store.Application.App.Usage.ProcessorTime);

    private async Task<List<Result>> MeasureAsync(ActorLoad load, ActorWorkload workload)
    {
        // Work that the preparation or the previous workload left behind would count as idle use, and then be subtracted.
        if (!ColdRun.IsRequested)
        {
            // The flush of the prepared workflows would otherwise count towards these cheap requests.
            await Task.Delay(workload is ActorWorkload.Status or ActorWorkload.Purges ? DynamoServers.IdleFlushDelay : TimeSpan.Zero);
            await JitWarmUp.WaitUntilIdleAsync(ReadTotalProcessorTime);
        }

        var beforeIdle = _stores.ConvertAll(Usage.Of);
        await Task.Delay(IdleSampleDuration);
        var before = _stores.ConvertAll(Usage.Of);
        var requests = await load.SendAsync(workload, options.Duration);
        await Task.Delay(IdleSampleDuration);
        var after = _stores.ConvertAll(Usage.Of);
        return [.. _stores.Select((store, index) =>
            new Result(store.Name, requests[index], before[index] - beforeIdle[index], after[index] - before[index]))];
    }

    private static void Print(ActorWorkload workload, List<Result> results)
    {
        var (unit, perRequest) = ActorLoad.UnitOf(workload);
        Console.WriteLine($"Per {unit}");
        foreach (var result in results)
        {
            double Ms(Func<Usage, TimeSpan> part) => result.MsPerRequest(part) / perRequest;
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"  {result.Store}: {result.Requests.RequestsPerSecond * perRequest:N0} per second, "
                + $"CPU of all processes {Ms(static used => used.All):0.00} ms (store {Ms(static used => used.Store):0.00}, "
                + $"sidecar {Ms(static used => used.Sidecar):0.00}, scheduler and placement {Ms(static used => used.Services):0.00}, "
                + $"application {Ms(static used => used.App):0.00})\n"
                + $"    idle store {result.Idle.Store / result.Idle.Time:0.000} cores; {result.Requests}"));
        }

        var ours = results[0];
        foreach (var other in results.Skip(1))
        {
            double Ratio(Func<Usage, TimeSpan> part) => ours.MsPerRequest(part) / other.MsPerRequest(part);
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"  Relative to {other.Store}: rate {ours.Requests.RequestsPerSecond / other.Requests.RequestsPerSecond:0.00}, "
                + $"CPU of all processes {Ratio(static used => used.All):0.00}, of the store {Ratio(static used => used.Store):0.00}, "
                + $"of store and sidecar {Ratio(static used => used.Store + used.Sidecar):0.00}"));
        }
    }

    /// <summary>The time and the CPU times of a store and the processes that use it, as a reading or as the difference of two.</summary>
    private readonly record struct Usage(TimeSpan Time, TimeSpan Store, TimeSpan Sidecar, TimeSpan Services, TimeSpan App)
    {
        internal TimeSpan All => Store + Sidecar + Services + App;

        public static Usage operator -(Usage to, Usage from) =>
            new(to.Time - from.Time, to.Store - from.Store, to.Sidecar - from.Sidecar, to.Services - from.Services, to.App - from.App);

        internal static Usage Of(ActorStore store) => new(
            Stopwatch.GetElapsedTime(0),
            store.ProcessorTime,
            store.SidecarProcessorTime,
            store.ServicesProcessorTime,
            store.Application.App.Usage.ProcessorTime);
    }

    /// <param name="Idle">The usage without requests.</param>
    /// <param name="Total">The usage during the turns of all stores, and the pause after them.</param>
    private sealed record Result(string Store, RequestStatistics Requests, Usage Idle, Usage Total)
    {
        internal double MsPerRequest(Func<Usage, TimeSpan> part) =>
            (part(Total) - (part(Idle) * ((Total.Time - Requests.Duration) / Idle.Time))).TotalMilliseconds / Requests.Requests;
    }
}
