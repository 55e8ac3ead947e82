using System.Runtime.CompilerServices;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Backup;

/// <summary>How a key of the cluster relates to a backup.</summary>
internal enum KeyMatch
{
    Equal,
    Different,

    /// <summary>The backup covers the key's prefix, but has no unexpired value of it.</summary>
    Extra,
}

/// <summary>A key of the cluster.</summary>
internal readonly record struct ComparedKey(string Key, KeyMatch Match, bool IsLock);

/// <summary>
/// Compares the selected keys of a cluster with a backup. The file and a listing have the same order, so they are compared as streams, in
/// constant memory. An empty cluster costs one request.
/// </summary>
/// <param name="saved">The backup, which has been verified.</param>
/// <param name="options">The rate, the retries, and the rule for locks.</param>
internal sealed class KeyComparison(IDaprDynamoClient client, BackupSelection saved, WriteOptions options, ReadScope scope)
{
    private readonly ClusterTime _time = new(client, options);
    private string? _clusterId;

    /// <inheritdoc cref="EntrySource.ReadAsync" path="/exception"/>
    internal async IAsyncEnumerable<ComparedKey> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var prefixes = saved.CoveredPrefixes;
        await using var entries = saved.ReadAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);
        var hasEntry = await entries.MoveNextAsync();
        await foreach (var live in prefixes.ToAsyncEnumerable().SelectMany(prefix => ListAsync(prefix, cancellationToken)))
        {
            while (hasEntry && KeyOrder.Instance.Compare(entries.Current.Key, live.Key) < 0)
            {
                hasEntry = await entries.MoveNextAsync();
            }

            var isSaved = hasEntry && entries.Current.Key == live.Key;
            var values = isSaved ? await _time.FindLiveValuesAsync(entries.Current, cancellationToken) : [];
            var match = values.Count == 0 ? KeyMatch.Extra
                : EntryComparer.HaveSameItems(values, live.Values) ? KeyMatch.Equal
                : KeyMatch.Different;
            yield return new(live.Key, match, options.HoldsLock(live.Key, live.Values));
        }
    }

    private async IAsyncEnumerable<Entry> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var read = new SourceOptions
        {
            Prefix = prefix,
            Scope = scope,
            IgnoresLostRecords = true,
            MaxKeysPerSecond = options.MaxKeysPerSecond,
            RetryTimeout = options.RetryTimeout,
            OnRetry = options.OnRetry,
            Time = options.Time,
        };
        var source = new EntrySource(client, read) { ClusterId = _clusterId };
        await foreach (var live in source.ReadAsync(cancellationToken).Where(each => saved.Filter.FindPrefixOf(each.Key) is not null))
        {
            yield return live;
        }

        _clusterId = source.ClusterId;
    }
}
