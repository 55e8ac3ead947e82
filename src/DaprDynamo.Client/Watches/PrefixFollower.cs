using System.Runtime.CompilerServices;
using System.Text.Json;
using DaprDynamo.Client.Batches;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Watches;

/// <summary>
/// One enumeration of <see cref="DaprDynamoClient.FollowAsync"/>. It takes a position, lists the keys, and then reads those that the watch
/// reports, until a gap makes it start again. Reads run one after another, and all that can replace a value are strong, so no value is
/// older than an earlier one.
/// </summary>
internal sealed class PrefixFollower<T>(
    KeyConnection store, WatchReader watches, string prefix, JsonSerializerOptions json, TimeProvider time)
{
    // A slow caller receives the last value of a batch late, so batches are small.
    private const int KeysPerBatch = 100;

    // Short-lived keys would fill the queue of a slow caller without limit. If it exceeds the known keys by this many, a list is cheaper.
    private const int MaxSurplusOfUnreadKeys = 10_000;

    private static readonly Versioned<T> NoValue = new([], null, null);

    // The ETag that the caller last received, for each key that has a value.
    private readonly Dictionary<string, string?> _tags = new(StringComparer.Ordinal);
    private volatile int _keyCount;
    private int _failedBatches;

    internal static async IAsyncEnumerable<FollowItem<T>> FollowAsync(
        Func<PrefixFollower<T>> create, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var follower = create();
        for (var round = 1; ; round++)
        {
            await foreach (var item in follower.FollowUntilGapAsync(isFirst: round == 1, cancellationToken).ConfigureAwait(false))
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return item;
            }

            await follower.BackOffAsync(round, cancellationToken).ConfigureAwait(false);
        }
    }

    private async IAsyncEnumerable<FollowItem<T>> FollowUntilGapAsync(
        bool isFirst, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var position = await RetryAsync(() => watches.ReadPositionAsync(prefix, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var unread = new UnreadChanges(time);

        // The watch runs in the background, so that neither a long list nor a slow caller lets its position expire.
        var watching = Task.Run(() => WatchAsync(position, unread, ended.Token), CancellationToken.None);
        try
        {
            await foreach (var item in ListDifferencesAsync(isFirst, cancellationToken).ConfigureAwait(false))
            {
                yield return item;
            }

            if (isFirst)
            {
                yield return new(FollowItemKind.CaughtUp, "", NoValue);
            }

            while (!unread.HasEnded)
            {
                foreach (var (key, current) in await ReadChangedKeysAsync(unread, cancellationToken).ConfigureAwait(false))
                {
                    if (Record(key, current) is { } item)
                    {
                        yield return item;
                    }
                }
            }

            await watching.ConfigureAwait(false);
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Queues the changed keys, and returns when the keys must be listed again.</summary>
    private async Task WatchAsync(string position, UnreadChanges unread, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var change in watches.ReadAsync(prefix, position, cancellationToken).ConfigureAwait(false))
            {
                var count = unread.Add(change with { Position = null });
                if (count > _keyCount + MaxSurplusOfUnreadKeys)
                {
                    return;
                }
            }
        }
        catch (DaprDynamoException failure) when (failure is ChangesForgottenException || failure.IsOutage)
        {
            store.Log.WarnRetryingWatch(failure);
        }
        finally
        {
            unread.End();
        }
    }

    private async IAsyncEnumerable<FollowItem<T>> ListDifferencesAsync(
        bool isFirst, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var unlisted = new HashSet<string>(_tags.Keys, StringComparer.Ordinal);

        // A strong list takes half as long again, and is needed only to follow earlier values. The watch reports what a quorum misses.
        var consistency = isFirst ? ReadConsistency.Eventual : ReadConsistency.Strong;
        var reader = new RangeReader(store, new(prefix), new() { Consistency = consistency });
        for (var after = ""; after is not null;)
        {
            var page = await RetryAsync(() => reader.ReadRawPageAsync(after, cancellationToken), cancellationToken).ConfigureAwait(false);
            foreach (var (key, current) in page.Items)
            {
                unlisted.Remove(key);
                if (Record(key, current) is { } item)
                {
                    yield return item;
                }
            }

            after = page.Next;
        }

        foreach (var key in unlisted)
        {
            yield return Record(key, new([], null, null))!;
        }
    }

    /// <summary>Waits for changed keys, and reads a batch of them. A key that cannot be read waits without delaying the others.</summary>
    private async Task<List<(string Key, Versioned<RawJson> Current)>> ReadChangedKeysAsync(
        UnreadChanges unread, CancellationToken cancellationToken)
    {
        var changes = await unread.TakeAsync(KeysPerBatch, cancellationToken).ConfigureAwait(false);
        var reads = await ReadAsync(changes, cancellationToken).ConfigureAwait(false);
        var results = new List<(string, Versioned<RawJson>)>();
        foreach (var (change, read) in changes.Zip(reads))
        {
            if (!read.Succeeded)
            {
                unread.Defer(change);
                continue;
            }

            // An event can report a write that only a minority has, and is not repeated when that write reaches the others.
            if (read.Result.ETag != change.ETag)
            {
                unread.Defer(change);
            }

            results.Add((change.Key, read.Result));
        }

        return results;
    }

    /// <returns>A read for each key. Those that have not succeeded met an outage.</returns>
    private async Task<List<BatchOperation<Versioned<RawJson>>>> ReadAsync(List<ChangedKey> changes, CancellationToken cancellationToken)
    {
        var reads = changes.ConvertAll(static change => new BatchOperation<Versioned<RawJson>>(
            _ => KeyRequest.Read(change.Key, ReadConsistency.Strong, quorum: null), static (response, _) => response.ToRawRead()));
        if (reads.Count == 0)
        {
            return reads;
        }

        try
        {
            var sender = new BatchSender(store, json, time) { RetriesRejectedOperations = true };
            await store.Telemetry.ObserveAsync("Batch", key: null, () => sender.SendAsync(reads, cancellationToken), reads.Count)
                .ConfigureAwait(false);
            if (reads.Select(static read => read.Failure).OfType<DaprDynamoException>().MinBy(static each => each.IsOutage) is { } worst)
            {
                throw worst;
            }
        }
        catch (DaprDynamoException failure) when (failure.IsOutage)
        {
            store.Log.WarnRetryingWatch(failure);
        }

        // Deferring does not slow down the rest of a long queue, which would meet the same outage.
        _failedBatches = reads.Count(static read => !read.Succeeded) == KeysPerBatch ? _failedBatches + 1 : 0;
        if (_failedBatches > 0)
        {
            await BackOffAsync(_failedBatches, cancellationToken).ConfigureAwait(false);
        }

        return reads;
    }

    /// <summary>Remembers that the caller receives a key's state.</summary>
    /// <returns>Null if the caller already has it.</returns>
    private FollowItem<T>? Record(string key, Versioned<RawJson> current)
    {
        var wasKnown = _tags.Remove(key, out var tag);
        if (current.Exists)
        {
            _tags.Add(key, current.ETag);
        }

        _keyCount = _tags.Count;
        if (!current.Exists)
        {
            return wasKnown ? new(FollowItemKind.Removed, key, NoValue) : null;
        }

        return wasKnown && tag == current.ETag ? null : Deserialize(key, current);
    }

    private FollowItem<T> Deserialize(string key, Versioned<RawJson> raw)
    {
        try
        {
            List<T> values = [.. raw.Siblings.Select(value => ValueJson.For(json).Deserialize<T>(key, value))];
            return new(FollowItemKind.Value, key, new(values, raw.Clock, raw.Coordinator) { ETag = raw.ETag });
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The type's constructor or converter can reject a value with any exception.
            return new(FollowItemKind.Unreadable, key, NoValue) { Error = failure };
        }
    }

    private async Task<TResult> RetryAsync<TResult>(Func<Task<TResult>> call, CancellationToken cancellationToken)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                return await call().ConfigureAwait(false);
            }
            catch (DaprDynamoException failure) when (failure.IsOutage)
            {
                store.Log.WarnRetryingWatch(failure);
            }

            await BackOffAsync(tries, cancellationToken).ConfigureAwait(false);
        }
    }

    private Task BackOffAsync(int tries, CancellationToken cancellationToken) =>
        Task.Delay(Backoff.DelayAfterAttempts(tries), time, cancellationToken);
}
