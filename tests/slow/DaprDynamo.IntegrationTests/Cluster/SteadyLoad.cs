using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>
/// Clients that read and write continuously, as if through a load balancer. They use the nodes that are in service, and send some requests
/// to a joining or leaving node, with failover if it is unavailable. Each key has one writer, which increments its value, so a read is
/// stale if it returns less than was acknowledged before it began. Writers check their own reads too, because they would otherwise
/// overwrite a lost value unnoticed.
/// </summary>
internal sealed class SteadyLoad(Func<NodeProcess, KeyApi> apiOf, IReadOnlyList<string> keys, int writers, int readers)
{
    private const int MaxConcurrency = 32;

    private static readonly TimeSpan RequestDelay = TimeSpan.FromMilliseconds(200);

    private readonly long _startTimestamp = Stopwatch.GetTimestamp();
    private readonly int[] _acknowledged = new int[keys.Count];
    private readonly ConcurrentQueue<LoadSample> _samples = [];
    private readonly ConcurrentQueue<string> _failures = [];
    private volatile IReadOnlyList<NodeProcess> _inService = [];
    private volatile NodeProcess? _transitioningNode;
    private int _servedByTransitioningNodes;
    private volatile string _phase = "";

    /// <summary>Descriptions of the reads that failed or returned a stale value.</summary>
    internal IReadOnlyCollection<string> FailedReads => _failures;

    internal int Reads => _samples.Count(sample => !sample.IsWrite);

    /// <summary>The number of requests that were served by a node while it was joining or leaving.</summary>
    internal int ServedByTransitioningNodes => Volatile.Read(ref _servedByTransitioningNodes);

    /// <summary>Returns the value of the last acknowledged write of the key with this index.</summary>
    internal int AcknowledgedOf(int key) => Volatile.Read(ref _acknowledged[key]);

    /// <summary>Starts a new phase and sets the nodes that clients use during it.</summary>
    /// <param name="phase">The phase's name in the report.</param>
    /// <param name="inService">The nodes that must serve every request.</param>
    /// <param name="transitioning">A joining or leaving node. It may reject requests, but any value that it returns must be
    /// correct.</param>
    internal void BeginPhase(string phase, IReadOnlyList<NodeProcess> inService, NodeProcess? transitioning = null)
    {
        _phase = phase;
        _inService = inService;
        _transitioningNode = transitioning;
    }

    /// <summary>
    /// Creates all keys with the value 0, with retries. A 409 counts as success, because an unacknowledged attempt may have been stored.
    /// </summary>
    internal Task CreateKeysAsync() => Parallel.ForEachAsync(
        Enumerable.Range(0, keys.Count),
        new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency },
        async (key, _) =>
        {
            ApiTestResponse? response = null;
            await Poll.UntilAsync(
                async () =>
                {
                    response = await ApiOf(key).PostAsync(keys[key], "0");
                    return response is { Status: 201 } or { Status: 409, Values: ["0"] };
                },
                () => $"{keys[key]} was not created: {response}");
        });

    /// <summary>Runs all readers and writers until <paramref name="stop"/> is cancelled.</summary>
    internal Task RunAsync(CancellationToken stop) => Task.WhenAll(
        Enumerable.Range(0, writers)
            .Select(number => WriteAsync(number, stop))
            .Concat(Enumerable.Range(0, readers).Select(number => ReadAsync(number, stop))));

    /// <summary>Waits until <paramref name="writes"/> more writes have been acknowledged.</summary>
    internal async Task WaitForWritesAsync(int writes)
    {
        var enough = Acknowledged() + writes;
        await Poll.UntilAsync(
            () => Acknowledged() >= enough,
            () => $"Too few writes are acknowledged while {_phase}.\n{Report()}",
            progress: () => Acknowledged());

        int Acknowledged() => _samples.Count(sample => sample is { IsWrite: true, Status: 200 });
    }

    /// <summary>Reads every key, and describes each one whose last acknowledged value is missing.</summary>
    internal async Task<IReadOnlyCollection<string>> FindLostWritesAsync()
    {
        var missing = new ConcurrentQueue<string>();
        var parallelism = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency };
        await Parallel.ForEachAsync(Enumerable.Range(0, keys.Count), parallelism, async (key, _) =>
        {
            var response = await ApiOf(key).GetAsync(keys[key]);
            if (!HasValueAtLeast(response, AcknowledgedOf(key)))
            {
                missing.Enqueue($"{keys[key]} was {AcknowledgedOf(key)}: {response}");
            }
        });
        return missing;
    }

    /// <summary>Formats the request counts, failures and latencies of each phase.</summary>
    internal string Report() => LoadReport.Format([.. _samples]);

    private async Task WriteAsync(int number, CancellationToken stop)
    {
        var random = new Random(number);
        while (!stop.IsCancellationRequested)
        {
            // Pick a key that only this writer writes: its index modulo the number of writers is this writer's number.
            var key = (random.Next((keys.Count - 1 - number) / writers + 1) * writers) + number;
            if (await ReadOnceAsync(key, random) is not { } read)
            {
                continue;
            }

            var next = read.Values.Max(value => int.Parse(value, CultureInfo.InvariantCulture)) + 1;
            var (written, _) = await TimedAsync(
                isWrite: true, () => SendWithFailoverAsync(random, api => api.PutAsync(keys[key], $"{next}", read.Clock)));
            if (written is { Status: 200 })
            {
                Volatile.Write(ref _acknowledged[key], next);
            }
        }
    }

    private async Task ReadAsync(int number, CancellationToken stop)
    {
        var random = new Random(1000 + number);
        while (!stop.IsCancellationRequested)
        {
            await ReadOnceAsync(random.Next(keys.Count), random);
        }
    }

    /// <summary>Reads a key and records a failure if the result is wrong. All keys exist, so a 404 is a failure too.</summary>
    /// <returns>The response, or null if the read failed or returned less than was acknowledged before it began.</returns>
    private async Task<ApiTestResponse?> ReadOnceAsync(int key, Random random)
    {
        var acknowledged = AcknowledgedOf(key);
        var phase = _phase;
        var (read, latencyMs) = await TimedAsync(isWrite: false, () => SendWithFailoverAsync(random, api => api.GetAsync(keys[key])));
        if (read is not null && HasValueAtLeast(read, acknowledged))
        {
            return read;
        }

        _failures.Enqueue(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{phase}: {keys[key]} was {acknowledged}, after {latencyMs:0} ms: {read?.ToString() ?? "no response"}"));
        return null;
    }

    /// <summary>
    /// Sends one request in four to the joining or leaving node. The others, and those that it fails to serve, go to a node in service.
    /// </summary>
    private async Task<ApiTestResponse> SendWithFailoverAsync(Random random, Func<KeyApi, Task<ApiTestResponse>> send)
    {
        if (_transitioningNode is { } transitioning && random.Next(4) == 0)
        {
            try
            {
                if (await send(apiOf(transitioning)) is { Status: not 503 } response)
                {
                    Interlocked.Increment(ref _servedByTransitioningNodes);
                    return response;
                }
            }
            catch (HttpRequestException)
            {
                // The node is down, so fail over. If it stored the write first, the retry creates a sibling with the same value, which is
                // harmless.
            }
        }

        return await send(ApiOf(random.Next()));
    }

    private async Task<(ApiTestResponse? Answer, double TookMs)> TimedAsync(bool isWrite, Func<Task<ApiTestResponse>> send)
    {
        var phase = _phase;
        var started = Stopwatch.GetTimestamp();
        ApiTestResponse? response = null;
        try
        {
            response = await send();
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            // Record the request with status 0, which means that there was no response.
        }

        var latencyMs = Stopwatch.GetElapsedTime(started).TotalMilliseconds;
        _samples.Enqueue(new(phase, isWrite, response?.Status ?? 0, Stopwatch.GetElapsedTime(_startTimestamp, started), latencyMs));

        // Throttle the load, because other tests share the CPU.
        await Task.Delay(RequestDelay, CancellationToken.None);
        return (response, latencyMs);
    }

    private KeyApi ApiOf(int number)
    {
        var nodes = _inService;
        return apiOf(nodes[number % nodes.Count]);
    }

    private static bool HasValueAtLeast(ApiTestResponse response, int atLeast) =>
        response.Status == 200 && response.Values.Max(value => int.Parse(value, CultureInfo.InvariantCulture)) >= atLeast;
}
