using System.CommandLine;
using DaprDynamo.Benchmarks.Growth;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Scale;

internal enum ScalePhase
{
    Restart,
    Events,
    Join,
    Pressure,
}

/// <summary>Starts three nodes on generated data directories, and measures the work whose cost must not follow the store's size.</summary>
internal static class ScaleRun
{
    private const int ValueSizeBytes = 128;

    public static Command CreateCommand()
    {
        Option<int[]> keys = new("--keys")
        {
            Description = "How many keys each node stores, a tenth of them with a TTL; the phases run once for each value",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [1_000_000, 10_000_000],
        };
        Option<ScalePhase[]> phases = new("--phases")
        {
            Description = "What to measure, in this order",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => Enum.GetValues<ScalePhase>(),
        };
        Option<string?> baseline = new("--baseline") { Description = "A folder with another node build, to be measured at the first size" };
        Option<string?> cache = new("--cache") { Description = "A folder in which the generated stores are kept for later runs" };
        Option<string?> cgroup = new("--cgroup")
        {
            Description = "A writable memory cgroup, below which each node gets one of its own with 256 MiB",
        };
        Command command = new("scale", "Measure restarts, expiry events, joins and memory with millions of keys")
        {
            keys, phases, baseline, cache, cgroup,
        };
        command.SetAction((parsed, _) => RunAsync(
            parsed.GetValue(keys)!, parsed.GetValue(phases)!, parsed.GetValue(baseline), parsed.GetValue(cache), parsed.GetValue(cgroup)));
        return command;
    }

    /// <returns>Exit code 1 if a node ran out of memory.</returns>
    private static async Task<int> RunAsync(
        int[] sizes, ScalePhase[] phases, string? baselineFolder, string? cacheFolder, string? parentCgroup)
    {
        using var temporary = new TempFolder();
        var program = NodeClusterOptions.CurrentNodeProgram[0];
        var isHealthy = true;
        foreach (var keys in sizes)
        {
            var folder = Path.Combine(cacheFolder ?? temporary.Path, Invariant($"generated-{keys}"));
            await GeneratedStore.CreateAsync(folder, keys, ValueSizeBytes);
            Console.WriteLine(Invariant($"{keys:N0} keys"));
            isHealthy &= await MeasureAsync(program, folder, phases, parentCgroup);
            if (baselineFolder is not null && keys == sizes[0])
            {
                Console.WriteLine(Invariant($"{keys:N0} keys, baseline"));
                await MeasureAsync(Path.Combine(Path.GetFullPath(baselineFolder), program), folder, phases, parentCgroup);
            }
        }

        return isHealthy ? 0 : 1;
    }

    private static async Task<bool> MeasureAsync(string program, string generatedFolder, ScalePhase[] phases, string? parentCgroup)
    {
        using var cgroups = parentCgroup is null ? null : new MemoryCgroups(parentCgroup);
        await using var cluster = await NodeCluster.StartAsync(new()
        {
            Program = [program],
            MoreArguments = [Invariant($"--Dynamo:Partitions={GeneratedStore.Partitions}")],
        });
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        foreach (var node in cluster.Nodes)
        {
            GeneratedStore.CopyTo(node, generatedFolder);
            cgroups?.Confine(node);
        }

        await cluster.StartAllAsync();
        await LoadedCluster.WaitUntilIdleAsync(cluster);
        foreach (var phase in phases)
        {
            var result = await (phase switch
            {
                ScalePhase.Restart => RestartPhase.RunAsync(cluster, ValueSizeBytes),
                ScalePhase.Events => ExpiryEventPhase.RunAsync(cluster),
                ScalePhase.Join => JoinPhase.RunAsync(cluster, ValueSizeBytes, cgroups),
                _ => PressurePhase.RunAsync(cluster),
            });
            Console.WriteLine($"  {phase}: {result}");
        }

        var failed = await cluster.Nodes.ToAsyncEnumerable().Where((node, _) => HasRunOutOfMemoryAsync(cluster, node)).ToListAsync();
        failed.ForEach(node => Console.WriteLine(node.Output(lines: 20)));
        var memory = string.Join(", ", cluster.Nodes.Where(node => node.IsRunning).Select(node => node.MemorySizeBytes >> 20));
        Console.WriteLine($"  Memory: {memory} MiB resident; {failed.Count} nodes ran out of memory");
        return failed.Count == 0;
    }

    // The metric of exceptions also counts those that the node has caught.
    private static async ValueTask<bool> HasRunOutOfMemoryAsync(NodeCluster cluster, NodeProcess node) => !node.IsRunning
        || (await cluster.Http.GetStringAsync(new Uri(node.Address, "/metrics")))
            .Contains(nameof(OutOfMemoryException), StringComparison.Ordinal);
}
