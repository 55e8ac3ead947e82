using System.Runtime.CompilerServices;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Backup;

/// <summary>
/// The keys of a cluster that a backup does not contain, although it covers their prefix. The file and a listing have the same order, so
/// they are compared as streams, in constant memory.
/// </summary>
public sealed class ExtraKeys
{
    private readonly IDaprDynamoClient _client;
    private readonly BackupSelection _saved;
    private readonly KeyFilter _filter;
    private readonly SourceOptions _options;
    private string? _clusterId;

    private ExtraKeys(IDaprDynamoClient client, BackupSelection saved, KeyFilter filter, SourceOptions options)
    {
        _client = client;
        _saved = saved;
        _filter = filter;
        _options = options with { Prefix = filter.Prefix, Scope = ReadScope.AllReplicas, IgnoresLostRecords = true };
    }

    /// <summary>The prefix that is compared: the longer of the backup's and the filter's.</summary>
    public string Prefix => _filter.Prefix;

    /// <summary>The keys that <see cref="FindAsync"/> has found.</summary>
    public ExtraKeyCount Found { get; private set; }

    /// <summary>The keys that have been deleted so far. The count remains available after a failure.</summary>
    public ExtraKeyCount Deleted { get; private set; }

    /// <summary>Verifies a backup, and counts the extra keys. It changes nothing.</summary>
    /// <param name="client">The client of the cluster.</param>
    /// <param name="file">The backup, at its start. It must be able to seek, and stay open while the result is used.</param>
    /// <param name="filter">The keys to consider.</param>
    /// <param name="options">The rate and the retries. The prefix and the scope are ignored.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    /// <exception cref="BackupFileException">The backup is damaged or degraded, or covers none of the selected keys.</exception>
    /// <exception cref="DegradedClusterException">Not every replica could be listed.</exception>
    /// <exception cref="DaprDynamoException">A request failed permanently, or kept failing until the retry timeout.</exception>
    public static async Task<ExtraKeys> FindAsync(
        IDaprDynamoClient client, Stream file, KeyFilter filter, SourceOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filter);
        ArgumentNullException.ThrowIfNull(options);
        var saved = new BackupSelection(file, filter);
        await RequireAscendingKeysAsync(saved, cancellationToken);
        var backup = saved.Info!;
        if (backup.IsDegraded)
        {
            throw new BackupFileException(
                $"The backup is degraded, so a key that it lacks may not be an extra one. {string.Join(' ', backup.Warnings)}");
        }

        var extra = new ExtraKeys(client, saved, filter with { Prefix = Intersect(backup.Prefix, filter.Prefix) }, options);
        await foreach (var entry in extra.ReadAsync(cancellationToken))
        {
            extra.Found = extra.Found.Add(entry);
        }

        return extra;
    }

    /// <summary>Deletes the keys that are extra now, which include those that were created after they were counted.</summary>
    /// <param name="onProgress">Called after each batch with the number of keys so far.</param>
    /// <param name="cancellationToken">Cancels the deletion. Keys that were already deleted stay deleted.</param>
    /// <inheritdoc cref="FindAsync" path="/exception"/>
    public async Task DeleteAsync(Action<long>? onProgress = null, CancellationToken cancellationToken = default)
    {
        var deleter = new KeyDeleter(_client, _options);
        var keysPerBatch = new RateLimit(_options).KeysPerRequest(EntryWriter.MaxKeysPerBatch);
        var keys = ReadAsync(cancellationToken).Select(static entry => (entry.Key, Count: default(ExtraKeyCount).Add(entry)));
        await foreach (var batch in keys.Chunk(keysPerBatch))
        {
            await deleter.DeleteAsync(Array.ConvertAll(batch, static each => each.Key), cancellationToken);
            Deleted = batch.Aggregate(Deleted, static (sum, each) => sum.Add(each.Count));
            onProgress?.Invoke(Deleted.Count);
        }
    }

    private static string Intersect(string savedPrefix, string selectedPrefix)
    {
        if (savedPrefix.StartsWith(selectedPrefix, StringComparison.Ordinal))
        {
            return savedPrefix;
        }

        return selectedPrefix.StartsWith(savedPrefix, StringComparison.Ordinal)
            ? selectedPrefix
            : throw new BackupFileException($"The backup has only the keys with the prefix '{savedPrefix}'.");
    }

    /// <summary>Reads the whole file. In a file that another program has written, a misplaced key would be deleted.</summary>
    private static async Task RequireAscendingKeysAsync(BackupSelection saved, CancellationToken cancellationToken)
    {
        var previous = "";
        await foreach (var entry in saved.ReadAsync(cancellationToken))
        {
            if (KeyOrder.Instance.Compare(previous, entry.Key) >= 0)
            {
                throw new BackupFileException("The backup's keys are not in order.");
            }

            previous = entry.Key;
        }
    }

    // A restore skips a key whose saved values have expired, so its saved state is to have no value.
    private bool HasUnexpiredValue(Entry saved) => saved.Values.Any(value => !(value.ExpiresAt <= _options.Time.GetUtcNow()));

    private async IAsyncEnumerable<Entry> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var source = new EntrySource(_client, _options) { ClusterId = _clusterId };
        await using var saved = _saved.ReadAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);
        var hasSavedKey = await saved.MoveNextAsync();
        await foreach (var live in source.ReadAsync(cancellationToken))
        {
            while (hasSavedKey && KeyOrder.Instance.Compare(saved.Current.Key, live.Key) < 0)
            {
                hasSavedKey = await saved.MoveNextAsync();
            }

            var isSaved = hasSavedKey && saved.Current.Key == live.Key && HasUnexpiredValue(saved.Current);
            if (!isSaved && _filter.Includes(live.Key))
            {
                yield return live;
            }
        }

        _clusterId = source.ClusterId;
    }
}

/// <summary>A number of <see cref="ExtraKeys"/>.</summary>
/// <param name="Count">The number of keys.</param>
/// <param name="Expiring">Those of the keys that have a TTL.</param>
public readonly record struct ExtraKeyCount(long Count, ExpiringKeys Expiring)
{
    internal ExtraKeyCount Add(ExtraKeyCount other) => new(Count + other.Count, Expiring.Add(other.Expiring));

    internal ExtraKeyCount Add(Entry entry)
    {
        var hasTtl = entry.Values.All(static value => value.ExpiresAt is not null);
        return Add(new ExtraKeyCount(1, hasTtl ? new(1, entry.Key) : default));
    }
}
