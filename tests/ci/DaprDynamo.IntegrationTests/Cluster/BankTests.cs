using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using DaprDynamo.Client;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Processes;
using Xunit;
using Xunit.Abstractions;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Moves money between accounts in transactions while nodes are killed and frozen.</summary>
public sealed partial class BankTests(ITestOutputHelper output)
{
    private const int Clients = 8;
    private const int OpeningBalance = 1000;
    private const int TransfersPerStage = 25;

    private static readonly string[] Accounts = [.. Enumerable.Range(0, 20).Select(static number => $"accounts/{number}")];

    private readonly ConcurrentBag<string> _acknowledged = [];
    private readonly ConcurrentBag<string> _notApplied = [];
    private int _auditCount;

    [Fact]
    public Task Money_is_conserved_while_a_node_is_killed_and_another_frozen() => RunAsync(nodeCount: 3, faultCount: 2);

    [Theory]
    [Trait("Check", "Release")]
    [InlineData(3)]
    [InlineData(5)]
    public Task Money_is_conserved_through_many_kills_and_freezes(int nodeCount) => RunAsync(nodeCount, faultCount: 20);

    private async Task RunAsync(int nodeCount, int faultCount)
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = nodeCount });
        List<string> nodes = [.. cluster.Nodes.Select(static node => node.Address.GetLeftPart(UriPartial.Authority))];
        var client = new DaprDynamoClient(cluster.Http, new DaprDynamoClientOptions { Nodes = nodes, TimeoutMs = 60_000 });
        var opening = new KeyTransaction();
        Array.ForEach(Accounts, account => opening.Create(account, OpeningBalance));
        await client.TransactAsync(opening);

        using var stop = new CancellationTokenSource();
        List<Task> load = [.. Enumerable.Range(0, Clients).Select(number => TransferAsync(client, number, stop.Token))];
        load.Add(AuditAsync(client, stop.Token));
        try
        {
            await InjectFaultsAsync(cluster, faultCount, load);
        }
        finally
        {
            await stop.CancelAsync();
            output.WriteLine($"Seed {TestSeed.Value}: {_acknowledged.Count} transfers, {_auditCount} audits.\n{cluster.Output(20)}");
            await Task.WhenAll(load);
        }

        // Wait first, because a read would itself remove the intents that it meets.
        await WaitUntilIdleAsync(cluster);
        await AssertBalancesMatchLedgerAsync(client);
    }

    private async Task InjectFaultsAsync(NodeCluster cluster, int count, List<Task> load)
    {
        var random = new Random(TestSeed.Value);
        for (var fault = 0; fault < count; fault++)
        {
            await WaitForProgressAsync(load);
            var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
            if (fault % 2 == 0)
            {
                await node.KillAsync();
                await WaitForProgressAsync(load);
                await node.RestartAsync();
            }
            else
            {
                node.Freeze();
                await WaitForProgressAsync(load);
                node.Thaw();
            }
        }

        await WaitForProgressAsync(load);
    }

    private Task WaitForProgressAsync(List<Task> load)
    {
        var transfers = _acknowledged.Count + TransfersPerStage;
        var audits = Volatile.Read(ref _auditCount) + 1;
        return Poll.UntilAsync(
            () => load.Exists(static task => task.IsCompleted) || (_acknowledged.Count >= transfers && _auditCount >= audits),
            () => "The transfers or the audits have stalled.",
            progress: () => Math.Min(_acknowledged.Count, transfers));
    }

    private async Task TransferAsync(DaprDynamoClient client, int number, CancellationToken stop)
    {
        var random = new Random(TestSeed.Value + number);
        for (var count = 0; !stop.IsCancellationRequested; count++)
        {
            var from = random.Next(Accounts.Length);
            var to = (from + random.Next(1, Accounts.Length)) % Accounts.Length;
            var transfer = new Transfer(Accounts[from], Accounts[to], random.Next(1, 100));
            var entry = $"ledger/{number}/{count}";
            try
            {
                await client.TransactAsync([transfer.From, transfer.To], Book, cancellationToken: CancellationToken.None);
                _acknowledged.Add(entry);
            }
            catch (DaprDynamoException failure)
            {
                output.WriteLine($"{entry}: {failure.Outcome}, {failure.Message}");
                if (failure.Outcome == OperationOutcome.NotApplied)
                {
                    _notApplied.Add(entry);
                }
            }

            void Book(KeySnapshot read, KeyTransaction write)
            {
                write.Overwrite(transfer.From, read.Get<int>(transfer.From).Value - transfer.Amount);
                write.Overwrite(transfer.To, read.Get<int>(transfer.To).Value + transfer.Amount);

                // A create would itself keep a transfer from being applied twice.
                write.Overwrite(entry, transfer);
            }
        }
    }

    private async Task AuditAsync(DaprDynamoClient client, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                Assert.Equal(Accounts.Length * OpeningBalance, (await ReadBalancesAsync(client)).Values.Sum());
                Interlocked.Increment(ref _auditCount);
            }
            catch (DaprDynamoException failure)
            {
                output.WriteLine($"Audit: {failure.Message}");
            }
        }
    }

    private static async Task<Dictionary<string, int>> ReadBalancesAsync(DaprDynamoClient client)
    {
        var transaction = new KeyTransaction();
        var reads = Accounts.ToDictionary(static account => account, transaction.Get<int>);
        await client.TransactAsync(transaction);
        return reads.ToDictionary(static read => read.Key, static read => read.Value.Result.Value);
    }

    private async Task AssertBalancesMatchLedgerAsync(DaprDynamoClient client)
    {
        var expected = Accounts.ToDictionary(static account => account, static _ => OpeningBalance);
        var booked = new HashSet<string>();
        await foreach (var (entry, transfer) in client.ListAsync<Transfer>("ledger/"))
        {
            booked.Add(entry);
            expected[transfer.Value.From] -= transfer.Value.Amount;
            expected[transfer.Value.To] += transfer.Value.Amount;
        }

        Assert.Empty(_acknowledged.Except(booked));
        Assert.Empty(_notApplied.Intersect(booked));
        Assert.Equal(expected, await ReadBalancesAsync(client));
    }

    /// <summary>Waits until no node writes to its disk during a long poll of one second, and none has an intent.</summary>
    private static Task WaitUntilIdleAsync(NodeCluster cluster)
    {
        return Poll.UntilAsync(IsIdleAsync, () => $"The cluster has intents, or keeps writing.\n{cluster.Output(20)}");

        async ValueTask<bool> IsIdleAsync()
        {
            var before = LastWriteTime();
            using var poll = await cluster.Http.GetAsync(new Uri(cluster.Nodes[0].Address, "/v1/absent?wait=1"));
            var metrics = await Task.WhenAll(cluster.Nodes.Select(node => cluster.Http.GetStringAsync(new Uri(node.Address, "/metrics"))));
            return LastWriteTime() == before && Array.TrueForAll(metrics, NoIntents().IsMatch);
        }

        DateTime LastWriteTime() =>
            cluster.Nodes.SelectMany(static node => Directory.GetFiles(node.DataDirectory)).Max(File.GetLastWriteTimeUtc);
    }

    [GeneratedRegex(@"^dynamo_transactions_intents\{[^}]*\} 0\b", RegexOptions.Multiline)]
    private static partial Regex NoIntents();

    private sealed record Transfer(string From, string To, int Amount);
}
