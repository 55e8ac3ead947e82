using System.Net;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Transfer;

/// <summary>
/// Writes one batch of entries. The client retries rejected entries on other nodes; this class waits out outages that exceed the client's
/// timeout. Every write is linearizable and sets all values of its key atomically, so repeating it never adds siblings. Thread-safe.
/// </summary>
internal sealed class BatchWriter(IDaprDynamoClient client, WriteOptions options)
{
    private static readonly WriteReport WrittenKey = new() { Written = 1 };
    private static readonly WriteReport ReplacedKey = new() { Written = 1, Replaced = 1 };
    private static readonly WriteReport ExistingKey = new() { Existing = 1 };
    private static readonly WriteReport ExpiredKey = new() { Expired = 1 };

    private volatile bool _hasReachedCluster;
    private volatile bool _hasHadUnknownOutcome;

    /// <inheritdoc cref="EntryWriter.HasHadUnknownOutcome"/>
    internal bool HasHadUnknownOutcome => _hasHadUnknownOutcome;

    /// <summary>Whether a node has accepted a request, which shows that the address and the token are right.</summary>
    internal bool HasReachedCluster => _hasReachedCluster;

    /// <summary>Writes the entries.</summary>
    /// <param name="entries">The entries.</param>
    /// <param name="record">Receives the outcomes of each attempt, so that they are counted even if a later attempt fails.</param>
    /// <param name="cancellationToken">Cancels the requests. Writes may still take effect.</param>
    /// <exception cref="DaprDynamoException">A write failed permanently, or kept failing until the retry timeout.</exception>
    internal async Task WriteAsync(IReadOnlyList<Entry> entries, Action<WriteReport> record, CancellationToken cancellationToken)
    {
        List<PendingEntry> pending = [.. entries.Select(static entry => new PendingEntry(entry))];
        foreach (var each in pending)
        {
            if (EntryRules.FindError(each.Entry) is { } error)
            {
                each.Reject(error);
            }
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

    /// <summary>Gives each entry either an outcome or a failure.</summary>
    private async Task AttemptAsync(List<PendingEntry> pending, CancellationToken cancellationToken)
    {
        var now = options.Time.GetUtcNow();
        var batched = new List<PendingEntry>(pending.Count);
        foreach (var each in pending.Where(static each => each.Outcome is null))
        {
            each.LiveValues = [.. each.Entry.Values.Where(value => value.ExpiresAt is not { } expiry || expiry > now)];
            if (each.LiveValues.Count == 0)
            {
                each.Outcome = ExpiredKey;
            }
            else if (each.LiveValues.Count == 1 || options.IsDryRun)
            {
                batched.Add(each);
            }
        }

        await SendBatchAsync(batched, cancellationToken);

        // A batch cannot write siblings, so each key that has several values needs a request of its own. After one such request has failed,
        // the rest wait for the retry, because each could take the client's whole timeout to fail.
        DaprDynamoException? failure = null;
        foreach (var each in pending.Where(each => each.Outcome is null && each.LiveValues.Count > 1 && !options.IsDryRun))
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

        var batch = new KeyBatch { RetriesRejectedOperations = true };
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
        var (json, expiresAt) = pending.LiveValues[0];
        if (options.IsDryRun)
        {
            var read = batch.Get<RawJson>(key);
            var outcomeIfExists = options.Overwrites ? ReplacedKey : ExistingKey;
            return WithOutcome(read, current => current.Exists ? outcomeIfExists : WrittenKey);
        }

        return options.Overwrites
            ? WithOutcome(batch.Overwrite(key, json, ValueExpiry.At(expiresAt)), static _ => WrittenKey)
            : WithOutcome(batch.TryCreate(key, json, ValueExpiry.At(expiresAt)), pending.OutcomeOf);

        static (BatchOperation, Func<WriteReport?>) WithOutcome<T>(BatchOperation<T> operation, Func<T, WriteReport> classify) =>
            (operation, () => operation.Succeeded ? classify(operation.Result) : null);
    }

    /// <returns>The failure; null if the entry has an outcome.</returns>
    private async Task<DaprDynamoException?> SendSiblingsAsync(PendingEntry pending, CancellationToken cancellationToken)
    {
        var siblings = pending.LiveValues.ConvertAll(static value => new SiblingValue<RawJson>(value.Json, value.ExpiresAt));
        try
        {
            if (options.Overwrites)
            {
                await client.OverwriteSiblingsAsync(pending.Entry.Key, siblings, cancellationToken);
                pending.Outcome = WrittenKey;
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

    /// <summary>An entry and the state of the attempts to write it.</summary>
    private sealed class PendingEntry(Entry entry)
    {
        internal Entry Entry => entry;

        /// <summary>Whether an attempt has failed with an unknown outcome.</summary>
        internal bool MayHaveBeenWritten { get; set; }

        /// <summary>The values that had not expired when the latest attempt began.</summary>
        internal List<EntryValue> LiveValues { get; set; } = [];

        /// <summary>The final outcome, as a report of one entry; null while the entry needs another attempt.</summary>
        internal WriteReport? Outcome { get; set; }

        /// <summary>Why the latest attempt failed.</summary>
        internal DaprDynamoException? Failure { get; set; }

        internal void Reject(string reason) => Outcome = WriteReport.Of(new Rejection(entry.Key, entry.Line, reason));

        internal void Fail(DaprDynamoException failure)
        {
            Failure = failure;
            MayHaveBeenWritten |= failure.Outcome != OperationOutcome.NotApplied;
        }

        /// <summary>Gives the entry an outcome if the failure concerns only this entry, so that the others are still written.</summary>
        internal void ApplyFailure(DaprDynamoException failure)
        {
            switch (failure.Status)
            {
                case HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.UnsupportedMediaType:
                    Reject(failure.Message);
                    break;

                // The client reports a create of an existing key as a failure if the key's values did not fit in the batch's response.
                case HttpStatusCode.PreconditionFailed:
                    Outcome = ExistingKey;
                    break;
                default:
                    Fail(failure);
                    break;
            }
        }

        /// <summary>Classifies the result of a create. A key that an earlier attempt has created counts as written.</summary>
        internal WriteReport OutcomeOf(CreateResult<RawJson> result)
        {
            var isOwnWrite = MayHaveBeenWritten && result.Current.Siblings.ToHashSet().SetEquals(LiveValues.Select(value => value.Json));
            return result.Created || isOwnWrite ? WrittenKey : ExistingKey;
        }
    }
}
