using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Scale;

/// <summary>
/// Uses everything that takes memory at once: large values, batches of sessions and watches, while a node is down. That node then returns
/// under the same load. Its writes become hints only if the cluster has a fourth node, so run this phase after the join.
/// </summary>
internal static class PressurePhase
{
    private const int Watchers = 20;
    private const int LargeClients = 8;
    private const int SessionClients = 4;
    private const int SessionsPerBatch = 200;
    private const int LargeKeysPerClient = 25;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(40);
    private static readonly string LargeBody = $$"""{"value":"{{new string('x', 1_048_000)}}"}""";

    public static async Task<string> RunAsync(NodeCluster cluster)
    {
        var killed = cluster.Nodes[^1];
        var running = cluster.Nodes.SkipLast(1).ToList();
        await killed.KillAsync();
        List<Uri> addresses = [.. running.Select(node => node.Address)];
        using var stop = new CancellationTokenSource();
        var watching = Task.WhenAll(Enumerable.Range(0, Watchers)
            .Select(number => CountEventsAsync(cluster.Http, addresses[number % addresses.Count], stop.Token)));

        var whileDown = await SendAsync(addresses);
        var statistics = await Task.WhenAll(running.Select(node => node.GetAsync<StatsResponse>("/admin/stats")));
        var hints = statistics.Sum(static node => node.Store.Hints);
        killed.Start();
        var afterReturn = await SendAsync(addresses);
        await stop.CancelAsync();
        var events = (await watching).Sum();
        return Invariant($"{hints:N0} hints, {events:N0} events\n    with a node down: {whileDown}\n    after its return: {afterReturn}");
    }

    private static async Task<RequestStatistics> SendAsync(List<Uri> nodes)
    {
        var statistics = new RequestStatistics();
        await Task.WhenAll(Enumerable.Range(0, LargeClients + SessionClients).Select(async number =>
        {
            using var client = new KeyClient(nodes, number);
            var latencies = statistics.CreateLatencyList();
            while (statistics.Duration < Duration)
            {
                var request = number < LargeClients ? CreateLargeRequest(number, latencies.Count) : CreateSessionBatch();
                var sentAt = TimeProvider.System.GetTimestamp();
                var reply = await client.SendAsync(request);
                statistics.RecordStatus(reply?.Status ?? RequestStatistics.NoResponseStatus);
                latencies.Add(TimeProvider.System.GetTimestamp() - sentAt);
            }
        }));
        statistics.Stop();
        return statistics;
    }

    private static byte[] CreateLargeRequest(int client, int sentCount)
    {
        var key = Invariant($"pressure/large/{client}/{sentCount / 2 % LargeKeysPerClient}");
        return sentCount % 2 == 0 ? WireRequest.ForKey("PUT", key, LargeBody, query: "?overwrite=true") : WireRequest.ForKey("GET", key);
    }

    private static byte[] CreateSessionBatch()
    {
        var operations = Enumerable.Range(0, SessionsPerBatch).Select(static _ =>
            $$"""{"create":"pressure/session/{{Guid.NewGuid().ToString().PadLeft(180, 'k')}}","value":"session","ttl":3600}""");
        return WireRequest.ForBatch($$"""{"operations":[{{string.Join(',', operations)}}]}""");
    }

    private static async Task<long> CountEventsAsync(HttpClient http, Uri node, CancellationToken stopping)
    {
        var count = 0L;
        try
        {
            var client = new DaprDynamoClient(http, new DaprDynamoClientOptions { BaseAddress = node });
            await foreach (var _ in client.WatchAsync("pressure/", cancellationToken: stopping))
            {
                count++;
            }
        }
        catch (Exception error) when (error is OperationCanceledException or DaprDynamoException)
        {
            // A watcher that falls behind the change log is ended, which is one of the ways in which a node limits its memory.
        }

        return count;
    }
}
