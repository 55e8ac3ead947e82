using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Connections;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Overload;

/// <summary>Measures what one typed client with default settings does when it has far more callers than the cluster can serve.</summary>
internal sealed class CallersRun(TimeSpan duration)
{
    private const int FewCallers = 500;
    private const int ManyCallers = 5_000;
    private const int BurstSize = 20_000;
    private const int Rounds = 3;
    private const double MinRateRatio = 0.8;
    private const int MaxSockets = 1_000;

    private int _failureCount;

    internal static Command CreateCommand(Option<int> nodes, Option<int> seconds)
    {
        Command command = new("callers", "Compare 5,000 callers of one client with 500, and start 20,000 overwrites at once")
        {
            nodes, seconds,
        };
        command.SetAction((parsed, _) => new CallersRun(TimeSpan.FromSeconds(parsed.GetValue(seconds))).RunAsync(parsed.GetValue(nodes)));
        return command;
    }

    /// <summary>The exit code is 1 if a call fails, the rate drops, or the client opens too many sockets.</summary>
    private async Task<int> RunAsync(int nodes)
    {
        await using var cluster = await NodeCluster.StartAsync(new() { Nodes = nodes });
        var meetsTargets = await MeasureAsync(cluster, combines: false);
        meetsTargets &= await MeasureAsync(cluster, combines: true);
        return meetsTargets && _failureCount == 0 ? 0 : 1;
    }

    private async Task<bool> MeasureAsync(NodeCluster cluster, bool combines)
    {
        var socketCount = 0;
        using var http = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = (context, cancellationToken) =>
            {
                Interlocked.Increment(ref socketCount);
                return HappyEyeballs.ConnectCallback(context, cancellationToken);
            },
        });
        var client = TypedKeyClient.Connect(http, cluster.Nodes.Select(static node => node.Address), combines);

        // The first run warms up the nodes.
        await MeasureRateAsync(client, FewCallers);
        var (few, many) = (0.0, 0.0);
        for (var round = 0; round < Rounds; round++)
        {
            few += await MeasureRateAsync(client, FewCallers) / Rounds;
            many += await MeasureRateAsync(client, ManyCallers) / Rounds;
        }

        var burst = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, BurstSize).Select(number => TryOverwriteAsync(client, number)));
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{(combines ? "Combined" : "Alone")}: {few:N0} overwrites per second with {FewCallers:N0} callers, {many:N0} with "
            + $"{ManyCallers:N0} ({many / few:F2}); {BurstSize:N0} at once in {burst.Elapsed.TotalSeconds:F1} s; "
            + $"{socketCount:N0} sockets opened, {_failureCount:N0} failed calls so far"));
        return many >= few * MinRateRatio && socketCount < MaxSockets;
    }

    /// <returns>The successful calls per second.</returns>
    private async Task<double> MeasureRateAsync(DaprDynamoClient client, int callers)
    {
        var (startedCount, failuresBefore) = (0, _failureCount);
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            while (watch.Elapsed < duration)
            {
                await TryOverwriteAsync(client, Interlocked.Increment(ref startedCount) % BurstSize);
            }
        }));
        return (startedCount - (_failureCount - failuresBefore)) / watch.Elapsed.TotalSeconds;
    }

    private async Task TryOverwriteAsync(DaprDynamoClient client, int number)
    {
        try
        {
            await client.OverwriteAsync(string.Create(CultureInfo.InvariantCulture, $"callers/{number}"), number);
        }
        catch (DaprDynamoException)
        {
            Interlocked.Increment(ref _failureCount);
        }
    }
}
