using System.CommandLine;
using System.Globalization;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Sessions;

/// <summary>
/// Compares bursts of blocking cache calls with Microsoft's Redis cache. Each burst runs in a new process, because a thread pool keeps the
/// threads that an earlier burst made it start.
/// </summary>
internal static class BlockingCacheRun
{
    internal static Command CreateCommand()
    {
        Option<CacheOperation[]> operations = new("--requests")
        {
            Description = "The cache methods to measure",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => Enum.GetValues<CacheOperation>(),
        };
        Option<bool> cold = new("--cold") { Description = "Start each burst before the cache has a connection" };
        Command command = new(
            "blocking-cache", "Block 200 pool threads in the cache; exit code 1 if a call fails, or Redis's cache does better")
        {
            operations, cold,
        };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(operations)!, parsed.GetValue(cold)));
        return command;
    }

    private static async Task<int> RunAsync(CacheOperation[] operations, bool isCold)
    {
        using var folder = new TempFolder();
        var port = LoopbackPorts.FindFreeRange(1);
        await using var redis = await RedisProcess.StartAsync(port, folder.Path);
        await using var cluster = await NodeCluster.StartAsync(new() { Nodes = 3 });
        var nodes = string.Join(',', cluster.Nodes.Select(static node => node.Address));
        var isWorse = false;
        foreach (var operation in operations)
        {
            var ours = await MeasureAsync("DaprDynamo", nodes, operation, isCold);
            var theirs = await MeasureAsync("Redis", $"127.0.0.1:{port}", operation, isCold);
            isWorse |= ours.Failures > 0 || ours.ElapsedMs > theirs.ElapsedMs || ours.Threads > theirs.Threads;
        }

        return isWorse ? 1 : 0;
    }

    private static async Task<BurstResult> MeasureAsync(string name, string address, CacheOperation operation, bool isCold)
    {
        var result = await CacheBurst.RunInNewProcessAsync(address, operation, isCold);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{operation}, {name}: {result.ElapsedMs:N0} ms, {result.PoolThreads} pool threads, {result.Threads} threads in all, "
            + $"{result.Failures} failed"));
        return result;
    }
}
