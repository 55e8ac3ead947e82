using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Backup;

/// <summary>The keys of a cluster that a backup does not contain, although it covers their prefix. Live locks are not deleted.</summary>
public sealed class ExtraKeys
{
    private readonly IDaprDynamoClient _client;
    private readonly KeyComparison _comparison;
    private readonly WriteOptions _options;

    private ExtraKeys(IDaprDynamoClient client, BackupSelection saved, WriteOptions options)
    {
        _client = client;
        _comparison = new(client, saved, options, ReadScope.AllReplicas);
        _options = options;
        Prefixes = saved.CoveredPrefixes;
    }

    /// <inheritdoc cref="BackupSelection.CoveredPrefixes"/>
    public IReadOnlyList<string> Prefixes { get; }

    /// <summary>The keys that <see cref="FindAsync"/> has found.</summary>
    public ExtraKeyCount Found { get; private set; }

    /// <summary>The keys that have been deleted so far. The count remains available after a failure.</summary>
    public ExtraKeyCount Deleted { get; private set; }

    /// <summary>Verifies a backup, and counts the extra keys. It changes nothing.</summary>
    /// <param name="client">The client of the cluster.</param>
    /// <param name="file">The backup, at its start. It must be able to seek, and stay open while the result is used.</param>
    /// <param name="filter">The keys to consider.</param>
    /// <param name="options">The rate, the retries, and the rule for locks.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    /// <exception cref="BackupFileException">The backup is damaged or degraded, or covers none of the selected keys.</exception>
    /// <exception cref="DegradedClusterException">Not every replica could be listed.</exception>
    /// <exception cref="DaprDynamoException">A request failed permanently, or kept failing until the retry timeout.</exception>
    public static async Task<ExtraKeys> FindAsync(
        IDaprDynamoClient client, Stream file, KeyFilter filter, WriteOptions options, CancellationToken cancellationToken = default)
    {
        var saved = new BackupSelection(file, filter);
        await RequireAscendingKeysAsync(saved, cancellationToken);
        var backup = saved.Info!;
        if (backup.IsDegraded)
        {
            throw new BackupFileException(
                $"The backup is degraded, so a key that it lacks may not be an extra one. {string.Join(' ', backup.Warnings)}");
        }

        if (saved.CoveredPrefixes.Count == 0)
        {
            throw new BackupFileException($"The backup has only the keys with the prefix '{backup.Prefix}'.");
        }

        var extra = new ExtraKeys(client, saved, options);
        await foreach (var key in extra.ReadAsync(cancellationToken))
        {
            extra.Found = extra.Found.Add(key);
        }

        return extra;
    }

    /// <summary>Deletes the keys that are extra now, which include those that were created after they were counted.</summary>
    /// <param name="onProgress">Called after each batch with the number of keys so far.</param>
    /// <param name="cancellationToken">Cancels the deletion. Keys that were already deleted stay deleted.</param>
    /// <inheritdoc cref="FindAsync" path="/exception"/>
    public async Task DeleteAsync(Action<long>? onProgress = null, CancellationToken cancellationToken = default)
    {
        var writer = new BatchWriter(_client, _options with { AppliesChanges = true }) { HasReachedCluster = true };
        await foreach (var batch in ReadAsync(cancellationToken).Chunk(new RateLimit(_options).KeysPerRequest(EntryWriter.MaxKeysPerBatch)))
        {
            List<Entry> deletes = [.. batch.Where(static each => !each.IsLock).Select(static each => new Entry(each.Key, Values: []))];
            await writer.WriteAsync(deletes, ThrowIfRejected, cancellationToken);
            Deleted = batch.Aggregate(Deleted, static (sum, each) => sum.Add(each));
            onProgress?.Invoke(Deleted.Count);
        }
    }

    private static void ThrowIfRejected(WriteReport outcomes)
    {
        if (outcomes.Rejections is [var first, ..])
        {
            throw new DaprDynamoException(first.Reason);
        }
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

    private IAsyncEnumerable<ComparedKey> ReadAsync(CancellationToken cancellationToken) =>
        _comparison.ReadAsync(cancellationToken).Where(static each => each.Match == KeyMatch.Extra);
}

/// <summary>A number of <see cref="ExtraKeys"/>.</summary>
/// <param name="Count">The number of keys, without the locks.</param>
/// <param name="Locks">The live locks, which stay.</param>
public readonly record struct ExtraKeyCount(long Count, KeyTally Locks)
{
    internal ExtraKeyCount Add(ComparedKey key) => key.IsLock ? this with { Locks = Locks.Add(key.Key) } : this with { Count = Count + 1 };
}
