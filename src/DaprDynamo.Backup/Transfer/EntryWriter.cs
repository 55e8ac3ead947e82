using DaprDynamo.Backup.Entries;
using DaprDynamo.Client;

namespace DaprDynamo.Backup.Transfer;

/// <summary>
/// Writes a stream of entries to a cluster in concurrent batches, with bounded memory. Values keep their absolute expiry, and expired ones
/// are skipped. Writing the same entries again gives the same result, so an interrupted transfer can simply be repeated. Entries with the
/// same key are written in no particular order.
/// </summary>
public sealed class EntryWriter(IDaprDynamoClient client, WriteOptions options)
{
    /// <summary>The maximum number of keys in a batch. A slow cluster must still finish a batch within its request timeout.</summary>
    public const int MaxKeysPerBatch = 250;

    /// <summary>The maximum number of batches in flight.</summary>
    public const int MaxConcurrentBatches = 4;

    // A batch is sent as soon as its values reach this size.
    private const int FullBatchSizeBytes = 1024 * 1024;

    private readonly BatchWriter _batches = new(client, options);
    private readonly RateLimit _rate = new(options);
    private readonly Lock _reportLock = new();

    /// <summary>The totals so far. After a failure, entries that have no outcome here may or may not have been written.</summary>
    public WriteReport Report { get; private set; } = new();

    /// <summary>
    /// Whether any attempt has failed with an unknown outcome. Keys may then have been written, even if the last request had no effect.
    /// </summary>
    public bool HasHadUnknownOutcome => _batches.HasHadUnknownOutcome;

    /// <summary>Writes the entries. No request is in flight when the method returns or throws.</summary>
    /// <param name="entries">The entries. If their enumeration throws, the entries before that point are written first.</param>
    /// <param name="cancellationToken">Cancels the transfer. Writes in flight may still take effect.</param>
    /// <returns>The totals. An entry that the store rejects is reported there, and does not stop the transfer.</returns>
    /// <exception cref="DaprDynamoException">A request failed permanently, or kept failing until the retry timeout.</exception>
    public async Task<WriteReport> WriteAsync(IAsyncEnumerable<Entry> entries, CancellationToken cancellationToken = default)
    {
        var inFlight = new List<Task>();
        var batch = new List<Entry>();
        var batchSizeBytes = 0L;
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            await foreach (var entry in entries.WithCancellation(cancellationToken))
            {
                batch.Add(entry);
                batchSizeBytes += EntryRules.SizeInRequest(entry);
                if (batch.Count == _rate.KeysPerRequest(MaxKeysPerBatch) || batchSizeBytes >= FullBatchSizeBytes)
                {
                    await StartBatchAsync();

                    // Send the first batch alone. After a wrong address or token, it is then certain that nothing was written.
                    await WaitUntilInFlightIsBelowAsync(_batches.HasReachedCluster ? MaxConcurrentBatches : 1);
                }
            }
        }
        finally
        {
            await FinishAsync();
        }

        return Report;

        async Task StartBatchAsync()
        {
            await _rate.WaitAsync(batch.Count, abort.Token);
            inFlight.Add(_batches.WriteAsync(batch, Record, abort.Token));
            batch = [];
            batchSizeBytes = 0;
        }

        // Also observes every batch that has ended, so that a failure stops the transfer promptly and cancels the other batches.
        async Task WaitUntilInFlightIsBelowAsync(int count)
        {
            while (inFlight.Count >= count || inFlight.Exists(static task => task.IsCompleted))
            {
                var ended = await Task.WhenAny(inFlight);
                inFlight.Remove(ended);
                if (!ended.IsCompletedSuccessfully)
                {
                    await abort.CancelAsync();
                }

                await ended;
            }
        }

        async Task FinishAsync()
        {
            try
            {
                if (batch.Count > 0)
                {
                    await StartBatchAsync();
                }

                if (!abort.IsCancellationRequested)
                {
                    await WaitUntilInFlightIsBelowAsync(1);
                    await _batches.ConfirmClusterAsync(cancellationToken);
                }
            }
            finally
            {
                await Task.WhenAll(inFlight).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private void Record(WriteReport outcomes)
    {
        lock (_reportLock)
        {
            Report = Report.Add(outcomes);
            options.OnProgress?.Invoke(Report);
        }
    }
}
