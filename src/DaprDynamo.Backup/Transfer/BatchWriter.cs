using System.Net.Http.Headers;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Transfer;

/// <summary>
/// Writes one batch of entries. The client retries rejected entries on other nodes; this class waits out outages that exceed the client's
/// timeout. Unless <see cref="WriteOptions.CreatesUnconditionally"/> is set, every write is linearizable and sets all values of its key
/// atomically, so repeating it never adds siblings. Thread-safe.
/// </summary>
internal sealed class BatchWriter(IDaprDynamoClient client, WriteOptions options)
{
    private static readonly WriteReport ExpiredKey = new() { Expired = 1 };

    private readonly ClusterTime _time = new(client, options);
    private readonly EntryComparer _comparer = new(client, options);
    private readonly ClusterIdentityCheck? _identity = options is { IsRestore: true, IsDryRun: false } ? new(client, options) : null;
    private volatile bool _hasReachedCluster;
    private volatile bool _hasHadUnknownOutcome;

    /// <inheritdoc cref="EntryWriter.HasHadUnknownOutcome"/>
    internal bool HasHadUnknownOutcome => _hasHadUnknownOutcome;

    /// <summary>Whether a node has accepted a request, which shows that the address and the token are right.</summary>
    internal bool HasReachedCluster
    {
        get => _hasReachedCluster;
        init => _hasReachedCluster = value;
    }

    /// <summary>Writes the entries.</summary>
    /// <param name="record">Receives the outcomes of each attempt, so that they are counted even if a later attempt fails.</param>
    /// <param name="cancellationToken">Cancels the requests. Writes may still take effect.</param>
    /// <exception cref="DaprDynamoException">A write failed permanently, or kept failing until the retry timeout.</exception>
    internal async Task WriteAsync(IReadOnlyList<Entry> entries, Action<WriteReport> record, CancellationToken cancellationToken)
    {
        List<PendingEntry> pending = [.. entries.Select(static entry => new PendingEntry(entry))];
        foreach (var each in pending)
        {
            var isDelete = options.AppliesChanges && each.Entry.Values.Count == 0;
            if (!isDelete && EntryRules.FindError(each.Entry) is { } error)
            {
                each.Reject(error);
            }
        }

        if (_identity is not null && pending.Find(static each => each.Outcome is null) is { } valid)
        {
            await _identity.CheckIfDueAsync(valid.Entry.Key, cancellationToken);
        }

        var retries = new RetryWindow(options);
        while (true)
        {
            try
            {
                await AttemptAsync(pending, cancellationToken);
            }
            catch (OperationCanceledException)
            {
                // The failure of another batch cancels this one, whose request may already have arrived.
                _hasHadUnknownOutcome = true;
                throw;
            }

            var outcomes = pending.Select(static each => each.Outcome).OfType<WriteReport>();
            record(outcomes.Aggregate(new WriteReport(), static (sum, one) => sum.Add(one)));
            var completedCount = pending.RemoveAll(static each => each.Outcome is not null);
            if (pending.Count == 0)
            {
                return;
            }

            if (pending.Exists(static each => each.MayHaveBeenWritten))
            {
                _hasHadUnknownOutcome = true;
            }

            if (completedCount > 0)
            {
                retries.Restart();
            }

            List<DaprDynamoException> failures = [.. pending.Select(static each => each.Failure!)];
            var permanent = failures.Find(failure => !RetryWindow.IsTransient(failure, _hasReachedCluster));
            if (permanent is not null || retries.IsClosed)
            {
                throw permanent ?? failures[0];
            }

            await retries.WaitAsync(failures[0].Message, cancellationToken);
        }
    }

    /// <summary>Throws if the cluster is no longer the one that got the first batch. Call it after the last batch.</summary>
    internal Task ConfirmClusterAsync(CancellationToken cancellationToken) =>
        _identity?.CheckAsync(cancellationToken) ?? Task.CompletedTask;

    private bool IsWaitingForComparison(PendingEntry entry) => _comparer.IsNeeded && entry.OutcomeIfOverwritten is null;

    /// <summary>Gives each entry either an outcome or a failure.</summary>
    private async Task AttemptAsync(List<PendingEntry> pending, CancellationToken cancellationToken)
    {
        foreach (var each in pending.Where(static each => each.Outcome is null))
        {
            each.LiveValues = await _time.FindLiveValuesAsync(each.Entry, cancellationToken);
            each.Outcome = each.LiveValues.Count == 0 && !options.AppliesChanges ? ExpiredKey : null;
        }

        var uncompared = pending.FindAll(each => each.Outcome is null && IsWaitingForComparison(each));
        if (uncompared.Count > 0 && await _comparer.CompareAsync(uncompared, cancellationToken))
        {
            _hasReachedCluster = true;
        }

        var writable = pending.FindAll(each => each.Outcome is null && !IsWaitingForComparison(each));
        await SendBatchAsync(writable.FindAll(static each => each.LiveValues.Count <= 1), cancellationToken);

        // A batch cannot write siblings, so each key that has several values needs a request of its own. After one such request has failed,
        // the rest wait for the retry, because each could take the client's whole timeout to fail.
        DaprDynamoException? failure = null;
        foreach (var each in writable.Where(static each => each.LiveValues.Count > 1))
        {
            each.Failure = failure;
            failure ??= await SendSiblingsAsync(each, cancellationToken);
        }
    }

    private async Task SendBatchAsync(List<PendingEntry> entries, CancellationToken cancellationToken)
    {
        if (entries.Count == 0)
        {
            return;
        }

        var batch = new KeyBatch { RetriesRejectedOperations = true, ChecksEachOperation = true };
        var operations = entries.ConvertAll(each => AddOperation(batch, each));
        DaprDynamoException? batchFailure = null;
        try
        {
            await client.BatchAsync(batch, cancellationToken);
            _hasReachedCluster = true;
        }
        catch (DaprDynamoException failure)
        {
            batchFailure = failure;
        }

        foreach (var (each, (operation, readOutcome)) in entries.Zip(operations))
        {
            each.Outcome = readOutcome();
            if (each.Outcome is not null)
            {
                continue;
            }

            if (batchFailure is null)
            {
                each.ApplyFailure(operation.Failure!);
            }
            else
            {
                // The client may have sent the operation in an earlier request, whose outcome the failure of the last one does not cover.
                each.MayHaveBeenWritten |= operation.Failure is { Outcome: OperationOutcome.Unknown };
                each.Fail(batchFailure);
            }
        }
    }

    /// <returns>The operation, and a function that returns its outcome, or null if it has not succeeded.</returns>
    private (BatchOperation Operation, Func<WriteReport?> ReadOutcome) AddOperation(KeyBatch batch, PendingEntry pending)
    {
        var key = pending.Entry.Key;
        if (pending.LiveValues.Count == 0)
        {
            return WithOutcome(batch.TryDelete(key, EntityTagHeaderValue.Any.Tag), _ => PendingEntry.DeletedKey);
        }

        var (json, expiresAt) = pending.LiveValues[0];
        var expiry = ValueExpiry.At(expiresAt);
        if (options.Overwrites && !pending.OnlyCreates)
        {
            return WithOutcome(batch.Overwrite(key, json, expiry), _ => pending.OutcomeIfOverwritten ?? PendingEntry.WrittenKey);
        }

        // After an unknown outcome, only a conditional create is sure to see a first attempt that has reached a majority.
        return options.CreatesUnconditionally && !pending.MayHaveBeenWritten
            ? WithOutcome(batch.Create(key, json, expiry), pending.OutcomeOf)
            : WithOutcome(batch.TryCreate(key, json, expiry), pending.OutcomeOf);

        static (BatchOperation, Func<WriteReport?>) WithOutcome<T>(BatchOperation<T> operation, Func<T, WriteReport> classify) =>
            (operation, () => operation.Succeeded ? classify(operation.Result) : null);
    }

    /// <returns>The failure; null if the entry has an outcome.</returns>
    private async Task<DaprDynamoException?> SendSiblingsAsync(PendingEntry pending, CancellationToken cancellationToken)
    {
        var siblings = pending.LiveValues.ConvertAll(static value => new SiblingValue<RawJson>(value.Json, value.ExpiresAt));
        try
        {
            if (options.Overwrites && !pending.OnlyCreates)
            {
                await client.OverwriteSiblingsAsync(pending.Entry.Key, siblings, cancellationToken);
                pending.Outcome = pending.OutcomeIfOverwritten ?? PendingEntry.WrittenKey;
            }
            else
            {
                pending.Outcome = pending.OutcomeOf(await client.TryCreateSiblingsAsync(pending.Entry.Key, siblings, cancellationToken));
            }

            _hasReachedCluster = true;
        }
        catch (DaprDynamoException failure)
        {
            pending.ApplyFailure(failure);
        }

        return pending.Outcome is null ? pending.Failure : null;
    }
}
