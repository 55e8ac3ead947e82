using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Overload;

/// <summary>The options of the <c>overload</c> benchmark.</summary>
internal sealed record OverloadOptions(int Nodes, int Seconds, int Connections, int OverloadConnections, string Storage);

/// <summary>
/// Measures a cluster's peak throughput, and its goodput at four times that load, first with all nodes and then with one killed. Half of
/// the requests are reads. The absolute numbers depend on the machine much more than their ratios do.
/// </summary>
internal sealed class OverloadRun(OverloadOptions options)
{
    private const int OverloadFactor = 4;

    private const int SetupConcurrency = 64;

    // The warm-up time: how long the JIT compiler needs on two cores to optimize the code of all processes.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs the benchmark. Always returns exit code 0.</summary>
    public async Task<int> RunAsync()
    {
        Console.WriteLine(
            $"{options.Nodes} nodes on {options.Storage}, {options.Connections} connections at the peak "
            + $"and {options.OverloadConnections} above it, "
            + $"{options.Seconds} s each");
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = options.Nodes, Storage = options.Storage });
        await SendAsync(cluster, options.Connections, rate: null, WarmUp);
        await MeasureAsync(cluster, "all nodes up");

        await cluster.Nodes[^1].KillAsync();
        await MeasureAsync(cluster, "one node killed");
        return 0;
    }

    private async Task MeasureAsync(NodeCluster cluster, string state)
    {
        var duration = TimeSpan.FromSeconds(options.Seconds);
        var peak = await SendAsync(cluster, options.Connections, rate: null, duration);
        Console.WriteLine($"{state}, peak: {peak}");
        var above = await SendAsync(cluster, options.OverloadConnections, peak.Goodput * OverloadFactor, duration);
        Console.WriteLine($"{state}, {OverloadFactor} times the peak: {above}");
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{state}: {above.Goodput / peak.Goodput:0.00} of the peak is left at {OverloadFactor} times the load"));
    }

    /// <summary>Sends requests for a fixed time, with at most one in flight on each connection.</summary>
    /// <param name="cluster">The cluster. Only its running nodes are called.</param>
    /// <param name="connections">The number of connections.</param>
    /// <param name="rate">The total requests per second, or null to send as fast as responses arrive, with a pause after each 503.</param>
    /// <param name="duration">How long to send.</param>
    /// <param name="header">A header line for every request; null for none.</param>
    internal static async Task<OverloadStatistics> SendAsync(
        NodeCluster cluster, int connections, double? rate, TimeSpan duration, string? header = null)
    {
        var addresses = cluster.Nodes.Where(node => node.IsRunning).Select(node => node.Address).ToList();
        var clients = Enumerable.Range(0, connections)
            .Select(number => new ReadWriteClient(new KeyClient(addresses, number), $"overload/{number}", header))
            .ToList();
        var parallelism = new ParallelOptions { MaxDegreeOfParallelism = SetupConcurrency };
        await Parallel.ForEachAsync(clients, parallelism, async (client, _) => await client.PrepareAsync());
        var started = Stopwatch.GetTimestamp();
        var seen = clients.ConvertAll(_ => new List<(int Status, long Ticks)>());
        await SteadyLoad.SendAsync(connections, rate, duration, async number =>
        {
            var sent = Stopwatch.GetTimestamp();
            var status = await clients[number].SendAsync();

            // The last responses trickle in after the load has ended, and would distort the rates.
            if (Stopwatch.GetElapsedTime(started) <= duration)
            {
                seen[number].Add((status, Stopwatch.GetTimestamp() - sent));
            }

            if (rate is null && status == OverloadStatistics.RejectedStatus)
            {
                await Task.Delay(RetryAfter);
            }
        });
        clients.ForEach(client => client.Dispose());
        return new OverloadStatistics([.. seen.SelectMany(answers => answers)], duration);
    }

    /// <summary>A client that alternately reads and writes one key.</summary>
    private sealed class ReadWriteClient(KeyClient client, string key, string? header) : IDisposable
    {
        private readonly byte[] _get = WireRequest.ForKey("GET", key, json: null, header);
        private string _clock = "";
        private bool _reads;

        /// <summary>Opens the connection, and creates the key if it does not exist.</summary>
        public async Task PrepareAsync()
        {
            while (_clock.Length == 0)
            {
                // Create the key, and take its causal context from the response. Status 409 means that an earlier measurement has already
                // created the key; that response contains the causal context too.
                var reply = await client.SendAsync(WireRequest.ForKey("POST", key, """{"value":"first"}""", header));
                if (reply is { Status: 201 or 409 })
                {
                    _clock = ClockOf(reply);
                }
                else
                {
                    await Task.Delay(RetryAfter);
                }
            }
        }

        /// <summary>Sends the next request and returns its status, or 0 if there was no response.</summary>
        public async Task<int> SendAsync()
        {
            _reads = !_reads;
            var reply = await client.SendAsync(
                _reads ? _get : WireRequest.ForKey("PUT", key, $$"""{"value":"next","clock":"{{_clock}}"}""", header));
            _clock = reply is { Status: 200 } ? ClockOf(reply) : _clock;
            return reply?.Status ?? RequestStatistics.NoResponseStatus;
        }

        /// <inheritdoc/>
        public void Dispose() => client.Dispose();

        private static string ClockOf(WireReply reply)
        {
            using var document = JsonDocument.Parse(reply.Body);
            return document.RootElement.GetProperty("clock").GetString()!;
        }
    }
}
