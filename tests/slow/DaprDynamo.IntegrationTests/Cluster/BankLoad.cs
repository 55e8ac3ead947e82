using System.Collections.Concurrent;
using System.Text.Json;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Moves money between accounts in transactions, and keeps auditing the total.</summary>
internal sealed class BankLoad(DaprDynamoClient client, ITestOutputHelper output)
{
    private const int Clients = 8;
    private const int OpeningBalance = 1000;
    private const int TransfersPerStage = 25;

    private static readonly string[] Accounts = [.. Enumerable.Range(0, 20).Select(static number => $"accounts/{number}")];

    private readonly ConcurrentBag<string> _acknowledged = [];
    private readonly ConcurrentBag<string> _notApplied = [];
    private int _auditCount;
    private int _failureCount;
    private List<Task> _tasks = [];

    /// <summary>The number of transfers that have failed.</summary>
    internal int FailureCount => Volatile.Read(ref _failureCount);

    /// <summary>Asserts that the balances in a backup are exactly those that its ledger explains.</summary>
    /// <returns>The number of transfers in the backup.</returns>
    internal static int AssertBackupMatchesLedger(IReadOnlyList<Entry> backup)
    {
        var expected = Accounts.ToDictionary(static account => account, static _ => OpeningBalance);
        var ledger = backup.Where(static entry => entry.Key.StartsWith("ledger/", StringComparison.Ordinal)).ToList();
        foreach (var transfer in ledger.Select(ValueOf<Transfer>))
        {
            expected[transfer.From] -= transfer.Amount;
            expected[transfer.To] += transfer.Amount;
        }

        var balances = backup.Where(static entry => Accounts.Contains(entry.Key)).ToDictionary(static entry => entry.Key, ValueOf<int>);
        Assert.Equal(Accounts.Length * OpeningBalance, balances.Values.Sum());
        Assert.Equal(expected, balances);
        return ledger.Count;

        static T ValueOf<T>(Entry entry) => JsonSerializer.Deserialize<T>(Assert.Single(entry.Values).Json.Utf8.Span, ApiJson.Options)!;
    }

    /// <summary>Opens the accounts, and runs transfers and audits until the action completes.</summary>
    internal async Task RunDuringAsync(Func<Task> action)
    {
        var opening = new KeyTransaction();
        Array.ForEach(Accounts, account => opening.Create(account, OpeningBalance));
        await client.TransactAsync(opening);

        using var stop = new CancellationTokenSource();
        _tasks = [.. Enumerable.Range(0, Clients).Select(number => TransferAsync(number, stop.Token)), AuditAsync(stop.Token)];
        try
        {
            await action();
        }
        finally
        {
            await stop.CancelAsync();
            output.WriteLine($"Seed {TestSeed.Value}: {_acknowledged.Count} transfers, {_auditCount} audits.");
            await Task.WhenAll(_tasks);
        }
    }

    internal Task WaitForProgressAsync()
    {
        var transfers = _acknowledged.Count + TransfersPerStage;
        var audits = Volatile.Read(ref _auditCount) + 1;
        return Poll.UntilAsync(
            () => _tasks.Exists(static task => task.IsCompleted) || (_acknowledged.Count >= transfers && _auditCount >= audits),
            () => "The transfers or the audits have stalled.",
            progress: () => Math.Min(_acknowledged.Count, transfers));
    }

    private async Task TransferAsync(int number, CancellationToken stop)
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
                Interlocked.Increment(ref _failureCount);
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

    private async Task AuditAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                Assert.Equal(Accounts.Length * OpeningBalance, (await ReadBalancesAsync()).Values.Sum());
                Interlocked.Increment(ref _auditCount);
            }
            catch (DaprDynamoException failure)
            {
                output.WriteLine($"Audit: {failure.Message}");
            }
        }
    }

    private async Task<Dictionary<string, int>> ReadBalancesAsync()
    {
        var transaction = new KeyTransaction();
        var reads = Accounts.ToDictionary(static account => account, transaction.Get<int>);
        await client.TransactAsync(transaction);
        return reads.ToDictionary(static read => read.Key, static read => read.Value.Result.Value);
    }

    internal async Task AssertBalancesMatchLedgerAsync()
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
        Assert.Equal(expected, await ReadBalancesAsync());
    }

    private sealed record Transfer(string From, string To, int Amount);
}
