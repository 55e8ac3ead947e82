using System.CommandLine;
using System.Diagnostics;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Growth;

/// <summary>
/// Measures what it costs three nodes when one of them is killed, misses a thousand writes, and restarts. CPU time and bytes are the sums
/// over all nodes, from the start of the process until it is ready.
/// </summary>
internal static class RestartRun
{
    private const int MissedWrites = 1000;
    private const int ValueSizeBytes = 128;

    public static Command CreateCommand()
    {
        Option<int[]> keys = new("--keys")
        {
            Description = "How many keys each node stores; one measurement runs for each value",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [1_000_000, 10_000_000],
        };
        Option<string?> baseline = new("--baseline") { Description = "A folder with the node of 0.3.0, to be measured at the first size" };
        Option<string?> cache = new("--cache") { Description = "A folder in which the generated stores are kept for later runs" };
        Command command = new("restart", "Measure the CPU time and bytes until a killed node with many keys has caught up")
        {
            keys, baseline, cache,
        };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(keys)!, parsed.GetValue(baseline), parsed.GetValue(cache)));
        return command;
    }

    private static async Task RunAsync(int[] sizes, string? baselineFolder, string? cacheFolder)
    {
        using var temporary = new TempFolder();
        var program = NodeClusterOptions.CurrentNodeProgram[0];
        foreach (var keys in sizes)
        {
            var folder = Path.Combine(cacheFolder ?? temporary.Path, Invariant($"generated-{keys}"));
            await GeneratedStore.CreateAsync(folder, keys, ValueSizeBytes);
            Console.WriteLine(Invariant($"{keys:N0} keys: {await MeasureAsync(program, folder)}"));
            if (baselineFolder is not null && keys == sizes[0])
            {
                var baseline = Path.Combine(Path.GetFullPath(baselineFolder), program);
                Console.WriteLine(Invariant($"{keys:N0} keys, baseline: {await MeasureAsync(baseline, folder)}"));
            }
        }
    }

    private static async Task<string> MeasureAsync(string program, string generatedFolder)
    {
        await using var cluster = await NodeCluster.StartAsync(new()
        {
            Program = [program],
            MoreArguments = [Invariant($"--Dynamo:Partitions={GeneratedStore.Partitions}"), NodeClusterOptions.LongRequestTimeout],
        });
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        cluster.Nodes.ToList().ForEach(node => GeneratedStore.CopyTo(node, generatedFolder));
        await cluster.StartAllAsync();
        await LoadedCluster.WaitUntilIdleAsync(cluster);

        var killed = cluster.Nodes[^1];
        var others = cluster.Nodes.SkipLast(1).ToList();
        await killed.KillAsync();
        using var client = new ManyKeysClient(new KeyClient([others[0].Address], 0), number: 0, MissedWrites, ValueSizeBytes);
        await client.CreateKeysAsync();

        var cpuBefore = others.Sum(node => node.ProcessorTime.TotalSeconds);
        var readBefore = others.Sum(node => node.ReadSizeBytes);
        var started = Stopwatch.GetTimestamp();
        killed.Start();

        // The baseline takes longer than a test may wait, so wait for as long as the node is working.
        await Poll.UntilAsync(() => IsReadyAsync(cluster, killed), () => killed.Output(lines: 20), progress: () => killed.ReadSizeBytes);
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        var cpuSeconds = LoadedCluster.ProcessorTimeOf(cluster).TotalSeconds - cpuBefore;
        var readMiB = (cluster.Nodes.Sum(node => node.ReadSizeBytes) - readBefore) >> 20;
        var diskMiB = new FileInfo(Path.Combine(killed.DataDirectory, "store.db")).Length >> 20;
        return Invariant($"ready after {seconds:0.0} s, {cpuSeconds:0.0} s of CPU, {readMiB} MiB read; ")
            + Invariant($"the node has {killed.MemorySizeBytes >> 20} MiB of memory and {diskMiB} MiB on disk");
    }

    private static async ValueTask<bool> IsReadyAsync(NodeCluster cluster, NodeProcess node)
    {
        // Probe rarely, because the probes count towards the measured CPU time.
        await Task.Delay(TimeSpan.FromMilliseconds(200));
        try
        {
            using var response = await cluster.Http.GetAsync(new Uri(node.Address, "/healthz/ready"));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
