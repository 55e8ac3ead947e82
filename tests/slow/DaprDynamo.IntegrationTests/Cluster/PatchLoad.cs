using System.Collections.Concurrent;
using DaprDynamo.Client;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Draws numbers from one counter, and transfers amounts between two accounts that may each owe a little.</summary>
/// <param name="prefix">The start of its three keys.</param>
internal sealed class PatchLoad(DaprDynamoClient client, string prefix)
{
    private const int Clients = 4;
    private const int MinBalance = -10;

    private readonly ConcurrentBag<long> _numbers = [];
    private int _unknownCount;
    private int _transferCount;

    /// <summary>Awaited before each client's next requests.</summary>
    internal Func<Task> ThrottleAsync { get; init; } = static () => Task.CompletedTask;

    /// <summary>Runs the load until the action has completed and both kinds of patch have succeeded, and then checks the keys.</summary>
    internal async Task RunDuringAsync(Func<Task> action)
    {
        using var stop = new CancellationTokenSource();
        var running = Task.WhenAll(Enumerable.Range(0, Clients).Select(number => SendRepeatedlyAsync(number, stop.Token)));
        try
        {
            await action();
            await Poll.UntilAsync(() => running.IsCompleted || Math.Min(_numbers.Count, _transferCount) >= 10, () => "Patches fail.");
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }

        Assert.Distinct(_numbers);
        var count = await client.GetAsync<long>($"{prefix}count", ReadConsistency.Strong);
        Assert.InRange(count.Value, _numbers.Max(), _numbers.Count + _unknownCount);
        await TransferAsync(source: 0, amount: 0);
    }

    private async Task SendRepeatedlyAsync(int number, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await ThrottleAsync();
            await TryAsync(async () =>
                _numbers.Add((await client.IncrementAsync($"{prefix}count", cancellationToken: CancellationToken.None)).GetInt64()));
            await TryAsync(() => TransferAsync(source: number % 2, amount: 1 + number));
        }
    }

    private async Task TransferAsync(int source, int amount)
    {
        var transaction = new KeyTransaction();
        var debit = transaction.Increment($"{prefix}{source}", -amount, min: MinBalance);
        var credit = transaction.Increment($"{prefix}{1 - source}", amount);
        var result = await client.TransactAsync(transaction);
        if (result.Committed)
        {
            Assert.InRange(debit.Result.GetInt64(), MinBalance, -MinBalance);
            Assert.Equal(0, debit.Result.GetInt64() + credit.Result.GetInt64());
            Interlocked.Increment(ref _transferCount);
        }
    }

    private async Task TryAsync(Func<Task> sendAsync)
    {
        try
        {
            await sendAsync();
        }
        catch (DaprDynamoException failure)
        {
            Interlocked.Add(ref _unknownCount, failure.Outcome == OperationOutcome.NotApplied ? 0 : 1);
        }
    }
}
