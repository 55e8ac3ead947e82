using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using DaprDynamo.Benchmarks.Compare;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Failover;

/// <summary>
/// Measures how long linearizable writes pause, and how many fail, when a node is killed or frozen. Both systems have their default
/// settings, and etcd loses its leader. Its clients get the best case: they use only the surviving members, and retry after a short
/// timeout instead of waiting for the server's.
/// </summary>
internal sealed class FailoverRun(int nodes, IReadOnlyList<string> etcdPrograms)
{
    private const int Clients = 16;
    private const int KeysPerClient = 100;
    private const double RequestsPerSecond = 500;

    private static readonly string Value = new('v', 126);
    private static readonly TimeSpan TimeBeforeFault = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan TimeAfterFault = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan EtcdTimeout = TimeSpan.FromMilliseconds(250);

    private enum Fault
    {
        Killed,
        Frozen,
    }

    internal static Command CreateCommand(Option<int> nodes, Option<string[]> etcdPrograms)
    {
        Command command = new("failover", "Measure the pause and the failed writes when a node is killed or frozen, beside etcd")
        {
            nodes, etcdPrograms,
        };
        command.SetAction((parsed, _) => new FailoverRun(parsed.GetValue(nodes), parsed.GetValue(etcdPrograms)!).RunAsync());
        return command;
    }

    /// <summary>Runs the benchmark. The exit code is 1 if a write to DaprDynamo failed.</summary>
    private async Task<int> RunAsync()
    {
        var failures = 0L;
        foreach (var fault in Enum.GetValues<Fault>())
        {
            failures += await MeasureDynamoAsync(fault);
            foreach (var program in etcdPrograms)
            {
                await MeasureEtcdAsync(program, fault);
            }
        }

        return failures == 0 ? 0 : 1;
    }

    private async Task<long> MeasureDynamoAsync(Fault fault)
    {
        await using var cluster = await NodeCluster.StartAsync(new() { Nodes = nodes });
        using var http = new HttpClient();
        var typed = TypedKeyClient.Connect(http, cluster.Nodes.Select(static node => node.Address));
        var clients = Enumerable.Range(0, Clients).Select(number => new TypedKeyClient(typed, number, KeysPerClient, Value));
        return await MeasureAsync("DaprDynamo", fault, [.. clients], cluster.Nodes[0].KillAsync, cluster.Nodes[0].Freeze);
    }

    private async Task MeasureEtcdAsync(string program, Fault fault)
    {
        await using var cluster = await EtcdCluster.StartAsync(program, nodes);
        var leader = await cluster.FindLeaderAsync();
        var followers = cluster.Addresses.Where((_, index) => index != leader).ToList();
        var clients = Enumerable.Range(0, Clients).Select(number =>
            new EtcdClient(followers[number % followers.Count], number, KeysPerClient, Value) { WriteTimeout = EtcdTimeout });
        await MeasureAsync(cluster.Name, fault, [.. clients], cluster.Members[leader].KillAsync, cluster.Members[leader].Freeze);
    }

    /// <returns>The number of failed requests.</returns>
    private async Task<long> MeasureAsync(string name, Fault fault, List<ISessionClient> clients, Func<Task> killAsync, Action freeze)
    {
        using var load = new StoreLoad(clients);
        await load.CreateSessionsAsync();
        await SteadyLoad.SendAsync(Clients, RequestsPerSecond, TimeBeforeFault, number => clients[number].OverwriteAsync(false));
        var statistics = new RequestStatistics();
        var pauses = clients.ConvertAll(_ => statistics.CreateLatencyList());
        var sending = SteadyLoad.SendAsync(Clients, RequestsPerSecond, TimeAfterFault, SendUntilSuccessAsync);
        await Task.Delay(TimeAfterFault / 10);
        if (fault == Fault.Killed)
        {
            await killAsync();
        }
        else
        {
            freeze();
        }

        await sending;
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{name}, one of {nodes} {fault.ToString().ToLowerInvariant()}: longest pause {statistics.LatencyMs(1):N0} ms, "
            + $"{statistics.Failures} failed requests, {statistics.Requests:N0} writes"));
        return statistics.Failures;

        async Task SendUntilSuccessAsync(int number)
        {
            var startedAt = Stopwatch.GetTimestamp();
            int status;
            do
            {
                status = await clients[number].OverwriteAsync(usesSharedKey: false);
                statistics.RecordStatus(status);
            }
            while (status != 200 && Stopwatch.GetElapsedTime(startedAt) < TimeAfterFault);
            pauses[number].Add(Stopwatch.GetTimestamp() - startedAt);
        }
    }
}
