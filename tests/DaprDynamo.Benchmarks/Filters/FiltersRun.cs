using System.CommandLine;
using System.Diagnostics;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Benchmarks.Scale;
using DaprDynamo.Benchmarks.StateStore;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Filters;

/// <summary>
/// Measures filters with and without an index, on three nodes and then on three PostgreSQL servers. CPU times are those of the servers.
/// </summary>
/// <param name="duration">How long each request is measured.</param>
internal sealed class FiltersRun(Devices devices, TimeSpan duration)
{
    private const int Connections = 16;
    private const double SteadyRate = 200;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(1);

    public static Command CreateCommand()
    {
        var keys = NumberOption.Create("--keys", "How many values of 300 bytes are searched", 100_000, min: 2 * Devices.PerSite);
        var seconds = NumberOption.Create("--seconds", "How long each measurement takes", 10, min: 1);
        Option<string?> cgroup = new("--cgroup")
        {
            Description = "A writable memory cgroup for the nodes with 256 MiB; without it, only their heap is limited",
        };
        Command command = new("filters", "Measure filters with and without an index, beside PostgreSQL's jsonb if it is installed")
        {
            keys, seconds, cgroup,
        };
        command.SetAction((parsed, _) =>
            new FiltersRun(new(parsed.GetValue(keys) / Devices.PerSite), TimeSpan.FromSeconds(parsed.GetValue(seconds)))
                .RunAsync(parsed.GetValue(cgroup)));
        return command;
    }

    private static void Report(string name, double value, double baseline, string unit, double? target = null) => Console.WriteLine(
        Invariant($"  {name}: {value:0.000} against {baseline:0.000} {unit}, {value / baseline:0.00} times")
        + (target is null ? "" : Invariant($" (target: at most {target})")));

    /// <summary>A request that fails or a node that exits ends the benchmark with an error.</summary>
    private static async Task BuildWithLittleMemoryAsync(NodeCluster cluster, SearchedCluster store, Action<NodeProcess> limitMemory)
    {
        await Task.WhenAll(cluster.Nodes.Select(static node => node.StopAsync()));
        cluster.Nodes.ToList().ForEach(limitMemory);
        await cluster.StartAllAsync();
        await store.SettleAsync();

        var watch = Stopwatch.StartNew();
        var build = store.SetIndexAsync(isPresent: true);
        var (parts, peakBytes) = (new List<RequestStatistics>(), 0L);
        do
        {
            parts.Add(RequestStatistics.Combine(await Task.WhenAll(
                store.SendAsync(SearchRequest.GetOther, Connections, SteadyRate, WarmUp),
                store.SendAsync(SearchRequest.Overwrite, Connections, SteadyRate, WarmUp))));
            peakBytes = Math.Max(peakBytes, cluster.Nodes.Max(static node => node.MemorySizeBytes));
        }
        while (!build.IsCompleted);

        await build;
        var (seconds, served) = (watch.Elapsed.TotalSeconds, RequestStatistics.Combine(parts));
        await store.SendAsync(SearchRequest.Find, connections: 1, rate: null, WarmUp);
        Console.WriteLine(Invariant($"  Building the index with 256 MiB: {seconds:0} s, up to {peakBytes >> 20} MiB resident, ")
            + Invariant($"beside {served.Requests:N0} gets and overwrites with a p99 of {served.LatencyMs(0.99):0.0} ms"));
    }

    private async Task RunAsync(string? parentCgroup)
    {
        await MeasureClusterAsync(parentCgroup);
        if (!PostgresCluster.IsInstalled)
        {
            Console.WriteLine("PostgreSQL is not measured, because its programs are not installed.");
            return;
        }

        await using var postgres = await PostgresCluster.StartAsync();
        var store = new SearchedPostgres(postgres, devices);
        await store.LoadAsync();
        await MeasureAsync(store);
    }

    private async Task MeasureClusterAsync(string? parentCgroup)
    {
        using var cgroups = parentCgroup is null ? null : new MemoryCgroups(parentCgroup);
        await using var cluster = await NodeCluster.StartAsync(new());
        var store = new SearchedCluster(cluster, devices);
        await store.LoadAsync();
        await MeasureAsync(store);
        await BuildWithLittleMemoryAsync(cluster, store, cgroups is null ? MemoryCgroups.Imitate : cgroups.Confine);
    }

    /// <summary>Leaves the store without the index.</summary>
    private async Task MeasureAsync(ISearchedStore store)
    {
        Console.WriteLine(Invariant($"{store.Name}, {devices.Count:N0} values"));
        var listAll = await CostOfAsync(store, SearchRequest.ListAll);
        var scan = await CostOfAsync(store, SearchRequest.Find);
        Report("A filter without an index, and a list of all values", scan.CpuMs, listAll.CpuMs, "ms of CPU", target: 0.2);
        await MeasureOtherKeysAsync(store);

        var overwriteBefore = await CostOfAsync(store, SearchRequest.Overwrite, Connections);
        await store.SetIndexAsync(isPresent: true);
        var find = await CostOfAsync(store, SearchRequest.Find);
        var page = await CostOfAsync(store, SearchRequest.Page);
        Report("100 matches without an index, and a page of 100 values", scan.MedianMs, page.MedianMs, "ms");
        Report("100 matches with an index, and a page of 100 values", find.MedianMs, page.MedianMs, "ms", target: 2);

        // Measure without the index on both sides, so that a drift of the machine or of the store cancels out.
        var overwrite = await CostOfAsync(store, SearchRequest.Overwrite, Connections);
        await store.SetIndexAsync(isPresent: false);
        var overwriteAfter = await CostOfAsync(store, SearchRequest.Overwrite, Connections);
        var unindexedMs = (overwriteBefore.CpuMs + overwriteAfter.CpuMs) / 2;
        Report("An overwrite with and without an index", overwrite.CpuMs, unindexedMs, "ms of CPU", target: 1.15);
    }

    private async Task MeasureOtherKeysAsync(ISearchedStore store)
    {
        await store.SendAsync(SearchRequest.GetOther, Connections, rate: null, WarmUp);
        await store.SettleAsync();
        var alone = await store.SendAsync(SearchRequest.GetOther, Connections, SteadyRate, duration);
        var beside = await Task.WhenAll(
            store.SendAsync(SearchRequest.GetOther, Connections, SteadyRate, duration),
            store.SendAsync(SearchRequest.Find, connections: 1, rate: null, duration));
        Report("Other keys' p99 with and without a scan", beside[0].LatencyMs(0.99), alone.LatencyMs(0.99), "ms", target: 2);
    }

    /// <summary>The CPU time includes the background work that follows, such as writing the index.</summary>
    private async Task<(double CpuMs, double MedianMs)> CostOfAsync(ISearchedStore store, SearchRequest request, int connections = 1)
    {
        await store.SendAsync(request, connections, rate: null, WarmUp);
        await store.SettleAsync();
        var before = store.ProcessorTime;
        var statistics = await store.SendAsync(request, connections, rate: null, duration);
        await store.SettleAsync();
        return ((store.ProcessorTime - before).TotalMilliseconds / statistics.Requests, statistics.LatencyMs(0.5));
    }
}
