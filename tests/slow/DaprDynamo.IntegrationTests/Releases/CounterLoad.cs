using DaprDynamo.Client;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Increments counters with conditional writes, two clients on each.</summary>
internal sealed class CounterLoad(DaprDynamoClient client)
{
    private const int Counters = 3;
    private const int IncrementsPerStage = 50;

    private readonly int[] _acknowledged = new int[Counters];
    private readonly int[] _unknown = new int[Counters];
    private Task _running = Task.CompletedTask;

    /// <summary>Runs the load until the action completes, and then checks that no increment was lost or applied twice.</summary>
    internal async Task RunDuringAsync(Func<Task> action)
    {
        for (var counter = 0; counter < Counters; counter++)
        {
            await client.OverwriteAsync(KeyOf(counter), 0);
        }

        using var stop = new CancellationTokenSource();
        _running = Task.WhenAll(Enumerable.Range(0, 2 * Counters).Select(number => IncrementAsync(number % Counters, stop.Token)));
        try
        {
            await action();
        }
        finally
        {
            await stop.CancelAsync();
            await _running;
        }

        for (var counter = 0; counter < Counters; counter++)
        {
            var stored = await client.GetAsync<int>(KeyOf(counter), ReadConsistency.Strong);
            Assert.InRange(stored.Value, _acknowledged[counter], _acknowledged[counter] + _unknown[counter]);
        }
    }

    internal Task WaitForProgressAsync()
    {
        var target = _acknowledged.Sum() + IncrementsPerStage;
        return Poll.UntilAsync(() => _running.IsCompleted || _acknowledged.Sum() >= target, () => "The counters have stalled.");
    }

    private static string KeyOf(int counter) => $"counter-{counter}";

    private async Task IncrementAsync(int counter, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var isWriting = false;
            try
            {
                var current = await client.GetAsync<int>(KeyOf(counter), cancellationToken: CancellationToken.None);
                isWriting = true;
                var result = await client.TryReplaceAsync(
                    KeyOf(counter), current.Value + 1, current.ETag!, cancellationToken: CancellationToken.None);
                Interlocked.Add(ref _acknowledged[counter], result.Replaced ? 1 : 0);
            }
            catch (DaprDynamoException failure)
            {
                Interlocked.Add(ref _unknown[counter], isWriting && failure.Outcome != OperationOutcome.NotApplied ? 1 : 0);
            }
        }
    }
}
