using System.Diagnostics;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.Benchmarks.Sessions;

internal enum CacheOperation
{
    Get,
    Set,
    Refresh,
    Remove,
}

/// <summary>The cost of one burst. The threads are counted at its end.</summary>
internal sealed record BurstResult(long ElapsedMs, int PoolThreads, int Threads, int Failures);

/// <summary>An application whose pool threads all call the cache synchronously, each for another session.</summary>
internal static class CacheBurst
{
    internal const string Command = "cache-burst";

    private const int Calls = 200;

    private static readonly byte[] Value = new byte[1024];
    private static readonly DistributedCacheEntryOptions Sliding = new() { SlidingExpiration = TimeSpan.FromMinutes(20) };

    /// <summary>Runs a burst against the nodes' comma-separated URLs, or against the host and port of Redis.</summary>
    internal static async Task<BurstResult> RunInNewProcessAsync(string address, CacheOperation operation, bool isCold)
    {
        string[] arguments = [typeof(CacheBurst).Assembly.Location, Command, address, operation.ToString(), isCold.ToString()];
        await using var process = ChildProcess.StartProgram(Command, "dotnet", arguments, AppContext.BaseDirectory);
        var exitCode = await process.WaitForExitAsync(TimeSpan.FromMinutes(5));
        var output = process.Output.ToString();
        return exitCode == 0
            ? JsonSerializer.Deserialize<BurstResult>(output[output.LastIndexOf('{')..])!
            : throw new InvalidOperationException($"The burst failed.\n{output}");
    }

    internal static async Task<int> RunAsync(string address, CacheOperation operation, bool isCold)
    {
        await using var first = BuildServices(address);
        await using var second = BuildServices(address);
        var warm = first.GetRequiredService<IDistributedCache>();
        for (var number = 0; number < Calls; number++)
        {
            Call(warm, CacheOperation.Set, number);
            Call(warm, CacheOperation.Get, number);
        }

        var cache = isCold ? second.GetRequiredService<IDistributedCache>() : warm;
        var watch = Stopwatch.StartNew();
        var calls = Enumerable.Range(0, Calls).Select(number => Task.Run(() => Call(cache, operation, number))).ToList();
        await Task.WhenAll(calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        watch.Stop();
        using var process = Process.GetCurrentProcess();
        var failures = calls.Count(static call => call.IsFaulted);
        Console.WriteLine(
            JsonSerializer.Serialize(new BurstResult(watch.ElapsedMilliseconds, ThreadPool.ThreadCount, process.Threads.Count, failures)));
        return 0;
    }

    private static ServiceProvider BuildServices(string address)
    {
        var services = new ServiceCollection();
        if (address.StartsWith(Uri.UriSchemeHttp, StringComparison.Ordinal))
        {
            services.AddDaprDynamoCache().AddDaprDynamoClient(options => options.Nodes = address.Split(','));
        }
        else
        {
            services.AddStackExchangeRedisCache(options => options.Configuration = address);
        }

        return services.BuildServiceProvider();
    }

    private static void Call(IDistributedCache cache, CacheOperation operation, int number)
    {
        var key = $"session-{number}";
        switch (operation)
        {
            case CacheOperation.Get:
                _ = cache.Get(key) ?? throw new InvalidOperationException($"The entry '{key}' is missing.");
                break;
            case CacheOperation.Set:
                cache.Set(key, Value, Sliding);
                break;
            case CacheOperation.Refresh:
                cache.Refresh(key);
                break;
            default:
                cache.Remove(key);
                break;
        }
    }
}
