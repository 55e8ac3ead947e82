using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using DaprDynamo.Benchmarks.Compare;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Transactions;

/// <summary>
/// Compares the latency of a transaction on three keys with that of a conditional write. The requests alternate, each on an idle cluster.
/// Back to back, they would measure CPU time instead, because one request's commits compete with the next request for the same cores.
/// </summary>
internal static class TransactionLatencyRun
{
    private const int WarmUpClients = 16;
    private const int KeysPerClient = 300;
    private const int Samples = 600;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(15);
    private static readonly string Value = new('v', 126);

    public static Command CreateCommand(Option<string[]> etcdPrograms)
    {
        Command command = new("transaction-latency", "Compare a transaction on three keys with a conditional write")
        {
            etcdPrograms, ColdRun.Option,
        };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(etcdPrograms)!));
        return command;
    }

    private static async Task RunAsync(string[] etcdPrograms)
    {
        Console.WriteLine("median, ms      conditional write  transaction  ratio");
        await using (var cluster = await NodeCluster.StartAsync(new NodeClusterOptions()))
        {
            var typed = TypedKeyClient.Connect(cluster.Http, cluster.Nodes.Select(static node => node.Address));
            var clients = CreateClients(number => new TypedKeyClient(typed, number, KeysPerClient, Value));
            using var load = new StoreLoad(clients);
            await load.CreateKeysAsync();
            await JitWarmUp.RunAsync(
                async () =>
                {
                    await load.MeasureUncontendedCasAsync(JitWarmUp.BurstDuration);
                    await load.MeasureTransactionsAsync(JitWarmUp.BurstDuration);
                },
                () => cluster.ProcessorTime);
            await MeasureAsync("DaprDynamo", clients[0]);
        }

        foreach (var program in etcdPrograms)
        {
            await using var etcd = await EtcdCluster.StartAsync(program, 3);
            using var client = new EtcdClient(etcd.Addresses[0], number: 0, KeysPerClient, Value);
            await client.CreateKeysAsync();
            await MeasureAsync(etcd.Name, client);
        }
    }

    private static List<ITransactionClient> CreateClients(Func<int, ITransactionClient> create) =>
        [.. Enumerable.Range(0, WarmUpClients).Select(create)];

    private static async Task MeasureAsync(string name, ITransactionClient client)
    {
        var writes = new List<double>();
        var transactions = new List<double>();
        for (var sample = 0; sample < Samples; sample++)
        {
            writes.Add(await MillisecondsOfAsync(client.CompareAndSwapOwnKeyAsync));
            transactions.Add(await MillisecondsOfAsync(client.TransactOnOwnKeysAsync));
        }

        var write = writes.Order().ElementAt(Samples / 2);
        var transaction = transactions.Order().ElementAt(Samples / 2);
        Console.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"{name,-15} {write,17:0.00} {transaction,12:0.00} {transaction / write,6:0.00}"));
    }

    private static async Task<double> MillisecondsOfAsync(Func<Task<int>> sendAsync)
    {
        await Task.Delay(Pause);
        var startedAt = Stopwatch.GetTimestamp();
        var status = await sendAsync();
        return status == 200
            ? Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds
            : throw new InvalidOperationException($"A request failed with status {status}.");
    }
}
