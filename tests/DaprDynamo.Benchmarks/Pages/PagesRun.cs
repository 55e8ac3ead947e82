using System.Diagnostics;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Pages;

/// <summary>What the pages run is to do.</summary>
internal sealed record PagesOptions(int Nodes, int Pages, int Rate, int Seconds);

/// <summary>
/// Measures what the portal costs while many of its pages are open and clients send at a steady rate: its share of a core, its memory, and
/// how long after its answer a request is seen on the Traces page.
/// </summary>
internal sealed class PagesRun(PagesOptions options)
{
    private const int Connections = 100;
    private const int Mebibyte = 1024 * 1024;
    private const string MarkedPrefix = "marked/";

    private static readonly string[] Paths = [$"/traces?key={MarkedPrefix}", "/", "/keys", "/charts", "/cluster", "/events"];

    // After 20 s the portal still spends half of its time in the compiler, which a portal that runs for days never notices.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan MarkEvery = TimeSpan.FromMilliseconds(100);

    // What is on its way to the pages when the load ends counts too.
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(3);

    /// <summary>Runs it; answers 0 when every request succeeded.</summary>
    public async Task<int> RunAsync()
    {
        Console.WriteLine($"{options.Nodes} nodes, {options.Pages} pages, {options.Rate} requests a second, {options.Seconds} s");
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = options.Nodes, Storage = "memory" });
        await using var portal = await PortalProcess.StartAsync(cluster.Http, cluster.Nodes);
        using var http = new HttpClient();
        var pages = new List<OpenPage>();
        for (var number = 0; number < options.Pages; number++)
        {
            pages.Add(await OpenPage.OpenAsync(http, new Uri(portal.Address, Paths[number % Paths.Length])));
        }

        await SendAsync(cluster, WarmUp);
        var (before, receivedBefore) = (portal.Usage, pages.Sum(page => page.ReceivedBytes));
        var marking = MarkAsync(cluster);
        var tally = await SendAsync(cluster, TimeSpan.FromSeconds(options.Seconds));
        var after = portal.Usage;
        var received = pages.Sum(page => page.ReceivedBytes) - receivedBefore;
        var lags = await LagsAsync(pages, await marking);
        Console.WriteLine($"requests: {tally}");
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"portal: {(after.ProcessorTime - before.ProcessorTime) / (after.At - before.At) * 100:0.0} % of a core, {after.MemorySizeBytes / Mebibyte} MiB; {before.MemorySizeBytes / Mebibyte} MiB {options.Seconds} s before"));
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"pages are behind by {lags[lags.Count / 2]} ms at the median, {lags[^1]} ms at most, in {lags.Count} looks"));
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"each is sent {received / 1024.0 / options.Seconds / pages.Count:0.0} KiB/s; {pages.Count(page => page.IsOpen)} of {pages.Count} are still open"));
        return tally.Failures == 0 && pages.TrueForAll(page => page.IsOpen) ? 0 : 1;
    }

    /// <summary>Sends at the rate, half reads and half writes, on connections that take turns.</summary>
    private async Task<Tally> SendAsync(NodeCluster cluster, TimeSpan duration)
    {
        var addresses = cluster.Nodes.Select(node => node.Address).ToList();
        var clients = Enumerable.Range(0, Connections).Select(number => new KeyClient(addresses, number)).ToList();
        var tally = new Tally();
        var latencies = clients.ConvertAll(_ => tally.NewLatencies());
        await SteadyLoad.SendAsync(Connections, options.Rate, duration, async number =>
        {
            var isWrite = latencies[number].Count % 2 == 0;
            var request = isWrite
                ? WireRequest.ForKey("POST", $"pages/{Guid.NewGuid():N}", """{"value":{"some":"value"}}""")
                : WireRequest.ForKey("GET", "pages/none");
            var sent = Stopwatch.GetTimestamp();
            var reply = await clients[number].SendAsync(request);
            latencies[number].Add(Stopwatch.GetTimestamp() - sent);

            // A key that is not there is as much of a read as any.
            tally.Count(reply is { Status: 404 } ? 200 : reply?.Status ?? Tally.NoAnswer);
        });
        tally.Stop();
        clients.ForEach(client => client.Dispose());
        return tally;
    }

    /// <summary>
    /// Writes keys that the Traces pages look for; answers when each was answered, in milliseconds since 1970. Each is written once: of very
    /// many requests a node tells only some, and one that is told late must not be taken for an earlier one that is never told.
    /// </summary>
    private async Task<Dictionary<string, long>> MarkAsync(NodeCluster cluster)
    {
        var answered = new Dictionary<string, long>(StringComparer.Ordinal);
        using var client = new KeyClient([.. cluster.Nodes.Select(node => node.Address)], 0);
        using var timer = new PeriodicTimer(MarkEvery);
        for (var number = 0; number < options.Seconds / MarkEvery.TotalSeconds && await timer.WaitForNextTickAsync(); number++)
        {
            var mark = $"{MarkedPrefix}{number};";
            await client.SendAsync(WireRequest.ForKey("POST", mark, """{"value":1}"""));
            answered[mark] = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        }

        return answered;
    }

    /// <summary>How long each marked request took from its answer to each page that shows it, in milliseconds, in order.</summary>
    private static async Task<List<long>> LagsAsync(IEnumerable<OpenPage> pages, Dictionary<string, long> answered)
    {
        var lags = new List<long>();
        await Task.Delay(Settling);
        foreach (var page in pages.Where(page => page.Address.Query.Length > 0))
        {
            await Poll.UntilAsync(() => page.SeenAtMs.Count >= answered.Count / 10, () => $"{page.Address} shows {page.SeenAtMs.Count} of {answered.Count} requests.");
            lags.AddRange(page.SeenAtMs.Select(mark => mark.Value - answered[mark.Key]));
        }

        lags.Sort();
        return lags;
    }
}
