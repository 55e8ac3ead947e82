using System.Diagnostics;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Absent;

/// <summary>The options of the <c>absent</c> benchmark.</summary>
internal sealed record AbsentOptions(int Nodes, int Keys, int Connections, int GraceSeconds);

/// <summary>
/// Sends strong reads and failing conditional writes for keys that never existed, and counts the rows that these requests leave on the
/// nodes' disks after the tombstone grace period.
/// </summary>
internal sealed class AbsentRun(AbsentOptions options)
{
    private static readonly string[] Tables = ["records", "registers", "hints"];
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Runs the benchmark. Returns exit code 1 if the requests for absent keys have left database rows that still exist two minutes after
    /// the tombstone grace period.
    /// </summary>
    public async Task<int> RunAsync()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            Nodes = options.Nodes,
            MoreArguments = [string.Create(CultureInfo.InvariantCulture, $"--Dynamo:TombstoneGraceSeconds={options.GraceSeconds}")],
        });
        await SendRequestsAsync([.. cluster.Nodes.Select(node => node.Address)]);

        var left = CountRows(cluster);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{left:N0} rows on disks"));
        await Task.Delay(TimeSpan.FromSeconds(options.GraceSeconds));
        for (var graceEnded = Stopwatch.GetTimestamp(); left > 0 && Stopwatch.GetElapsedTime(graceEnded) < CleanupTimeout;)
        {
            await Task.Delay(PollInterval);
            left = CountRows(cluster);
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{Stopwatch.GetElapsedTime(graceEnded).TotalSeconds,4:0} s after the grace period: {left:N0} rows on disks"));
        }

        // Stopping a node flushes its write-ahead log to the database, so count the rows once more.
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        left = CountRows(cluster);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{left:N0} rows on disks after the nodes have stopped"));
        return left == 0 ? 0 : 1;
    }

    /// <summary>Sends one request for each key, as fast as the nodes respond.</summary>
    private async Task SendRequestsAsync(IReadOnlyList<Uri> nodes)
    {
        var started = Stopwatch.GetTimestamp();
        await KeyClient.ForEachAsync(nodes, options.Connections, options.Keys, async (client, key) =>
        {
            var (request, expected) = RequestFor(key);
            var reply = await client.SendAsync(request);
            if (reply?.Status != expected)
            {
                throw new InvalidOperationException($"Expected {expected}, not {reply?.Status}: {reply?.Text}");
            }
        });
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture, $"{options.Keys:N0} keys requested in {seconds:0} s, {options.Keys / seconds:N0} a second"));
    }

    private static (byte[] Request, int Expected) RequestFor(int number)
    {
        var key = string.Create(CultureInfo.InvariantCulture, $"absent/{number}");
        return (number % 3) switch
        {
            0 => (WireRequest.ForKey("GET", key, query: "?consistency=strong"), 404),
            1 => (WireRequest.ForKey("PUT", key, """{"value":1}""", "If-Match: *"), 412),
            _ => (WireRequest.ForKey("DELETE", key, condition: "If-Match: \"AAAAAAAAAAAAAAAAAAAAAA\""), 412),
        };
    }

    private static long CountRows(NodeCluster cluster) =>
        cluster.Nodes.Sum(node => Tables.Sum(table => NodeDatabase.CountRows(node, table)));
}
