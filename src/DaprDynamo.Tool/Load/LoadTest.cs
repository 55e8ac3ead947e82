using System.Globalization;
using System.Text.Json;
using DaprDynamo.Client;

namespace DaprDynamo.Tool.Load;

/// <summary>Runs a benchmark: creates temporary keys, measures reads and writes of them, and deletes them.</summary>
internal sealed class LoadTest(DaprDynamoClient client, LoadPlan plan, Action<string> show)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(500);

    // The prefix of the benchmark's keys. It is random, to avoid collisions with user data and with concurrent benchmarks.
    private readonly string _prefix = $"daprdynamo-bench/{Guid.NewGuid():N}/";
    private readonly RequestRecorder _reads = new();
    private readonly RequestRecorder _writes = new();

    /// <summary>Runs the benchmark. If it is cancelled during the measurement, it reports the results so far.</summary>
    /// <exception cref="DaprDynamoException">The temporary keys could not be created.</exception>
    internal async Task<LoadReport> RunAsync(CancellationToken stopping)
    {
        var value = JsonSerializer.SerializeToElement(new string('x', Math.Max(0, plan.ValueSizeBytes - 2)));
        var workers = Enumerable.Range(0, plan.Connections)
            .Select(worker => new LoadWorker(client, KeysOf(worker), value, _reads, _writes))
            .ToList();
        try
        {
            show($"Creating {plan.Keys} keys");
            await Task.WhenAll(workers.Select(worker => worker.CreateKeysAsync(stopping)));

            var startedAt = TimeProvider.System.GetTimestamp();
            using var measurement = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            measurement.CancelAfter(plan.Duration);
            var working = Task.WhenAll(workers.Select(worker => worker.RunAsync(plan.ReadPercent, measurement.Token)));
            await ShowProgressAsync(startedAt, measurement.Token);
            var elapsed = TimeProvider.System.GetElapsedTime(startedAt);
            show("Waiting for the last writes");
            await working;
            return CreateReport(workers, elapsed);
        }
        finally
        {
            show("Deleting the keys");
            await DeleteKeysAsync();
        }
    }

    private string[] KeysOf(int worker) =>
    [
        .. Enumerable.Range(0, plan.Keys)
            .Where(key => key % plan.Connections == worker)
            .Select(key => string.Create(CultureInfo.InvariantCulture, $"{_prefix}{key}")),
    ];

    private async Task ShowProgressAsync(long startedAt, CancellationToken measurement)
    {
        while (!measurement.IsCancellationRequested)
        {
            var left = plan.Duration - TimeProvider.System.GetElapsedTime(startedAt);
            var secondsLeft = Math.Max(0, Math.Ceiling(left.TotalSeconds));
            show(string.Create(CultureInfo.InvariantCulture, $"{_reads.Count + _writes.Count:N0} requests, {secondsLeft:0} s left"));
            await Task.Delay(ProgressInterval, measurement).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private LoadReport CreateReport(List<LoadWorker> workers, TimeSpan elapsed) => new(
        Math.Round(elapsed.TotalSeconds, 2),
        plan.Connections,
        _reads.Summarize(elapsed),
        _writes.Summarize(elapsed),
        workers.Select(worker => worker.FirstFailure).FirstOrDefault(failure => failure is not null));

    private async Task DeleteKeysAsync()
    {
        try
        {
            // Delete the benchmark's keys without a cancellation token, so that they are removed even after Ctrl-C.
            await client.DeleteAllAsync(_prefix, isDryRun: false, CancellationToken.None);
        }
        catch (DaprDynamoException)
        {
            // Ignore a failed cleanup. The benchmark's keys have a TTL, so they expire anyway.
        }
    }
}
