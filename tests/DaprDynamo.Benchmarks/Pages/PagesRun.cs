using System.Diagnostics;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Pages;

/// <summary>The options of the <c>pages</c> benchmark.</summary>
internal sealed record PagesOptions(int Nodes, int Pages, int Rate, int Seconds);

/// <summary>
/// Measures the portal while many of its pages are open and the cluster is under steady load: its CPU and memory usage, and the delay
/// between a request's response and its appearance on the Traces page.
/// </summary>
internal sealed class PagesRun(PagesOptions options)
{
    private const int Connections = 100;
    private const int Mebibyte = 1024 * 1024;
    private const int MemorySamplesPerPeak = 5;
    private const string MarkedPrefix = "marked/";

    // What the portal may use with 50 open pages at 1,000 requests per second.
    private const int MemoryBudgetMebibytes = 300;
    private const double CpuBudgetCores = 1.0 / 3;

    // The open pages are spread evenly over these. Only the first shows the marker keys.
    private static readonly string[] Paths =
    [
        $"/traces?key={MarkedPrefix}", "/", "/keys", "/charts", "/cluster", "/events", "/traces", "/cluster/node-1", "/charts?range=24h",
        "/cluster/actions/restart",
    ];

    // The time to run before measuring. It is long because, after 20 s, JIT compilation still takes half of the portal's CPU time, which
    // would not be representative of a long-running portal.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan MarkerInterval = TimeSpan.FromMilliseconds(100);

    // The time allowed after the load ends for updates that are still in flight to reach the pages.
    private static readonly TimeSpan DrainDelay = TimeSpan.FromSeconds(3);

    /// <summary>Runs the benchmark. Returns exit code 0 if every request succeeded and every page stayed connected.</summary>
    public async Task<int> RunAsync()
    {
        Console.WriteLine($"{options.Nodes} nodes, {options.Pages} pages, {options.Rate} requests a second, {options.Seconds} s");
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = options.Nodes, Storage = "memory" });
        await using var portal = await PortalProcess.StartAsync(cluster.Http, cluster.Nodes);
        using var http = new HttpClient();
        var pages = new List<SimulatedPage>();
        for (var number = 0; number < options.Pages; number++)
        {
            pages.Add(await SimulatedPage.OpenAsync(http, new Uri(portal.Address, Paths[number % Paths.Length])));
        }

        await SendAsync(cluster, WarmUp);
        var before = portal.Usage;
        var receivedBefore = pages.ToDictionary(page => page, page => page.ReceivedBytes);
        var marking = WriteMarkersAsync(cluster);
        var sampling = SampleMemoryAsync(portal);
        var tally = await SendAsync(cluster, TimeSpan.FromSeconds(options.Seconds));
        var after = portal.Usage;
        var received = pages.ToDictionary(page => page, page => page.ReceivedBytes - receivedBefore[page]);
        var cores = (after.ProcessorTime - before.ProcessorTime) / (after.At - before.At);
        long[] memorySizesBytes = [before.MemorySizeBytes, .. await sampling, after.MemorySizeBytes];
        var isWithinBudget = cores < CpuBudgetCores && memorySizesBytes.Max() < MemoryBudgetMebibytes * Mebibyte;
        Console.WriteLine($"requests: {tally}");
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"portal: {cores * 100:0.0} % of a core, at most {memorySizesBytes.Max() / Mebibyte} MiB; "
            + $"{(isWithinBudget ? "within" : "over")} the budget of {CpuBudgetCores * 100:0} % and {MemoryBudgetMebibytes} MiB"));
        var peaksMebibytes = memorySizesBytes.Chunk(MemorySamplesPerPeak).Select(sizesBytes => sizesBytes.Max() / Mebibyte);
        Console.WriteLine($"portal's peak memory in each {MemorySamplesPerPeak} s: {string.Join(", ", peaksMebibytes)} MiB");
        foreach (var group in received.GroupBy(page => page.Key.Address.PathAndQuery, StringComparer.Ordinal))
        {
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{group.Key}: each is sent {group.Average(page => page.Value) / 1024 / options.Seconds:0.0} KiB/s; "
                + $"{group.Count(page => page.Key.IsOpen)} of {group.Count()} are still open"));
        }

        var lags = await MeasureDisplayDelaysAsync(pages, await marking);
        Console.WriteLine($"pages are behind by {lags[lags.Count / 2]} ms at the median, {lags[^1]} ms at most, in {lags.Count} samples");
        return tally.Failures == 0 && pages.TrueForAll(page => page.IsOpen) ? 0 : 1;
    }

    /// <summary>Reads the portal's working set every second, in bytes. It rises and falls with garbage collections.</summary>
    private async Task<List<long>> SampleMemoryAsync(PortalProcess portal)
    {
        var sizesBytes = new List<long>();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (sizesBytes.Count < options.Seconds - 1)
        {
            await timer.WaitForNextTickAsync();
            sizesBytes.Add(portal.Usage.MemorySizeBytes);
        }

        return sizesBytes;
    }

    /// <summary>Sends reads and writes in equal parts at the configured rate.</summary>
    private async Task<RequestStatistics> SendAsync(NodeCluster cluster, TimeSpan duration)
    {
        var addresses = cluster.Nodes.Select(node => node.Address).ToList();
        var clients = Enumerable.Range(0, Connections).Select(number => new KeyClient(addresses, number)).ToList();
        var tally = new RequestStatistics();
        var latencies = clients.ConvertAll(_ => tally.CreateLatencyList());
        await SteadyLoad.SendAsync(Connections, options.Rate, duration, async number =>
        {
            var isWrite = latencies[number].Count % 2 == 0;
            var request = isWrite
                ? WireRequest.ForKey("POST", $"pages/{Guid.NewGuid():N}", """{"value":{"some":"value"}}""")
                : WireRequest.ForKey("GET", "pages/none");
            var sent = Stopwatch.GetTimestamp();
            var reply = await clients[number].SendAsync(request);
            latencies[number].Add(Stopwatch.GetTimestamp() - sent);

            // The reads request a key that does not exist, so 404 counts as success.
            tally.RecordStatus(reply is { Status: 404 } ? 200 : reply?.Status ?? RequestStatistics.NoResponseStatus);
        });
        tally.Stop();
        clients.ForEach(client => client.Dispose());
        return tally;
    }

    /// <summary>
    /// Writes marker keys, which the portal's Traces pages filter for, to measure how soon a request appears there. Returns the time of
    /// each response in Unix milliseconds. Each key is written only once: under load, nodes report only a sample of their requests, so a
    /// later write of the same key could be mistaken for an earlier one that was not reported.
    /// </summary>
    private async Task<Dictionary<string, long>> WriteMarkersAsync(NodeCluster cluster)
    {
        var responseTimesMs = new Dictionary<string, long>(StringComparer.Ordinal);
        using var client = new KeyClient([.. cluster.Nodes.Select(node => node.Address)], 0);
        using var timer = new PeriodicTimer(MarkerInterval);
        for (var number = 0; number < options.Seconds / MarkerInterval.TotalSeconds && await timer.WaitForNextTickAsync(); number++)
        {
            var mark = $"{MarkedPrefix}{number};";
            await client.SendAsync(WireRequest.ForKey("POST", mark, """{"value":1}"""));
            responseTimesMs[mark] = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        }

        return responseTimesMs;
    }

    /// <summary>
    /// Returns the sorted delays, in milliseconds, from the response to each probe write (of a marker key) until that write appeared on
    /// each of the portal's Traces pages.
    /// </summary>
    private static async Task<List<long>> MeasureDisplayDelaysAsync(
        IEnumerable<SimulatedPage> pages, Dictionary<string, long> responseTimesMs)
    {
        var lags = new List<long>();
        await Task.Delay(DrainDelay);
        foreach (var page in pages.Where(page => page.Address.Query.Contains(MarkedPrefix, StringComparison.Ordinal)))
        {
            await Poll.UntilAsync(
                () => page.MarkerFirstSeenAtMs.Count >= responseTimesMs.Count / 10,
                () => $"{page.Address} shows {page.MarkerFirstSeenAtMs.Count} of {responseTimesMs.Count} requests.");
            lags.AddRange(page.MarkerFirstSeenAtMs.Select(mark => mark.Value - responseTimesMs[mark.Key]));
        }

        lags.Sort();
        return lags;
    }
}
