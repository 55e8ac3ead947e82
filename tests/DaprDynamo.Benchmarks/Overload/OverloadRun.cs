using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Overload;

/// <summary>What the overload run is to do.</summary>
internal sealed record OverloadOptions(int Nodes, int Seconds, int Connections, int Surplus, string Storage);

/// <summary>
/// Measures what a cluster achieves at most, and what is left of it when four times as much is asked; then the same with one node killed.
/// Half of the requests read and half write. The figures depend on the machine, their ratios much less.
/// </summary>
internal sealed class OverloadRun(OverloadOptions options)
{
    private const int Times = 4;

    private const int PreparedAtOnce = 64;

    // Until the code of all processes is compiled for good: on two cores that takes its time.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs it; answers 0.</summary>
    public async Task<int> RunAsync()
    {
        Console.WriteLine($"{options.Nodes} nodes on {options.Storage}, {options.Connections} connections at the peak and {options.Surplus} above it, {options.Seconds} s each");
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
        var above = await SendAsync(cluster, options.Surplus, peak.Goodput * Times, duration);
        Console.WriteLine($"{state}, {Times} times the peak: {above}");
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{state}: {above.Goodput / peak.Goodput:0.00} of the peak is left at {Times} times the load"));
    }

    /// <summary>Sends on many connections, each one request at a time.</summary>
    /// <param name="cluster">Whom to: the nodes that run.</param>
    /// <param name="connections">How many connections.</param>
    /// <param name="rate">Requests a second on all of them together; null for as many as are answered, with a pause after a refusal.</param>
    /// <param name="duration">For how long.</param>
    private static async Task<OverloadTally> SendAsync(NodeCluster cluster, int connections, double? rate, TimeSpan duration)
    {
        var addresses = cluster.Nodes.Where(node => node.IsRunning).Select(node => node.Address).ToList();
        var shoppers = Enumerable.Range(0, connections).Select(number => new Shopper(new KeyClient(addresses, number), $"overload/{number}")).ToList();
        await Parallel.ForEachAsync(shoppers, new ParallelOptions { MaxDegreeOfParallelism = PreparedAtOnce }, async (shopper, _) => await shopper.PrepareAsync());
        var started = Stopwatch.GetTimestamp();
        var seen = shoppers.ConvertAll(_ => new List<(int Status, long Ticks)>());
        await SteadyLoad.SendAsync(connections, rate, duration, async number =>
        {
            var sent = Stopwatch.GetTimestamp();
            var status = await shoppers[number].SendAsync();
            seen[number].Add((status, Stopwatch.GetTimestamp() - sent));
            if (rate is null && status == OverloadTally.Refused)
            {
                await Task.Delay(RetryAfter);
            }
        });
        var took = Stopwatch.GetElapsedTime(started);
        shoppers.ForEach(shopper => shopper.Dispose());
        return new OverloadTally([.. seen.SelectMany(answers => answers)], took);
    }

    /// <summary>Reads and writes one key in turn.</summary>
    private sealed class Shopper(KeyClient client, string key) : IDisposable
    {
        private readonly byte[] _get = WireRequest.ForKey("GET", key);
        private string _clock = "";
        private bool _reads;

        /// <summary>Opens the connection and sees to it that the key is there.</summary>
        public async Task PrepareAsync()
        {
            while (_clock.Length == 0)
            {
                // 409 when an earlier measurement made it: the answer has the clock all the same.
                if (await client.SendAsync(WireRequest.ForKey("POST", key, """{"value":"first"}""")) is { Status: 201 or 409 } reply)
                {
                    _clock = ClockOf(reply);
                }
                else
                {
                    await Task.Delay(RetryAfter);
                }
            }
        }

        /// <summary>Sends the next request; answers its status, 0 when no answer came.</summary>
        public async Task<int> SendAsync()
        {
            _reads = !_reads;
            var reply = await client.SendAsync(
                _reads ? _get : WireRequest.ForKey("PUT", key, $$"""{"value":"next","clock":"{{_clock}}"}"""));
            _clock = reply is { Status: 200 } ? ClockOf(reply) : _clock;
            return reply?.Status ?? Tally.NoAnswer;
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
