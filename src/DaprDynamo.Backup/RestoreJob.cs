using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;

namespace DaprDynamo.Backup;

/// <summary>
/// Restores a backup file into a cluster of any size: it streams the file's entries into an <see cref="EntryWriter"/>. Unless the caller
/// chooses to keep or to overwrite existing keys, all of them must be as in the backup, as they are after an interrupted restore. Anything
/// else would mix two states, and could undo half of a transaction.
/// </summary>
/// <param name="client">The client of the cluster.</param>
/// <param name="options">How the entries are written.</param>
public sealed class RestoreJob(IDaprDynamoClient client, WriteOptions options)
{
    private readonly EntryWriter _writer = new(client, options with { IsRestore = true });

    /// <summary>The keys to restore.</summary>
    public KeyFilter Filter { get; init; } = new();

    /// <summary>Whether to restore only the absent keys, even if the existing ones differ from the backup.</summary>
    public bool KeepsExisting { get; init; }

    /// <summary>Whether to restore the intact entries of a damaged file, up to the damage, instead of failing.</summary>
    public bool Salvages { get; init; }

    /// <summary>Called before the first write, with the number of keys to restore.</summary>
    public Action<long>? OnVerified { get; init; }

    /// <summary>The totals so far. They remain available after a failure.</summary>
    public WriteReport Report => _writer.Report;

    /// <inheritdoc cref="EntryWriter.HasHadUnknownOutcome"/>
    public bool HasHadUnknownOutcome => _writer.HasHadUnknownOutcome;

    /// <summary>Verifies the whole backup, and then restores it.</summary>
    /// <param name="input">The backup file, which must be able to seek. The caller disposes of it.</param>
    /// <param name="cancellationToken">Cancels the restore. Keys that were already written remain.</param>
    /// <exception cref="BackupFileException">The file is not a backup, has a newer format, or is damaged and not salvaged.</exception>
    /// <exception cref="MixedStateException">Existing keys differ from the backup. Nothing was written.</exception>
    /// <exception cref="OwnClusterException">The input holds changes that come from the target. Nothing was written.</exception>
    /// <exception cref="DaprDynamoException">A request failed permanently, or kept failing until the retry timeout.</exception>
    /// <exception cref="IOException">The file could not be read.</exception>
    public async Task<RestoreResult> RunAsync(Stream input, CancellationToken cancellationToken = default)
    {
        var keys = new BackupSelection(input, Filter) { IsIncrement = options.AppliesChanges, Salvages = Salvages };
        var keyCount = await keys.ReadAsync(cancellationToken).LongCountAsync(cancellationToken);
        await (options.AppliesChanges ? RejectOwnClusterAsync(keys, cancellationToken) : Task.CompletedTask);
        var existing = options.Overwrites || KeepsExisting ? default : await RequireOneStateAsync(keys, cancellationToken);
        OnVerified?.Invoke(keyCount);
        var report = await _writer.WriteAsync(keys.ReadAsync(cancellationToken), cancellationToken);

        // The writer counts every key that it could not create. Only those that have appeared since the comparison may differ.
        report = report with
        {
            Existing = Math.Max(0, report.Existing - existing.EqualCount - existing.SavedLockCount),
            Unchanged = report.Unchanged + Math.Min(report.Existing, existing.EqualCount),
            Locks = report.Locks.Add(existing.Locks),
        };
        return new RestoreResult(report, keys.Info, keys.Damage) { EmptyPrefixes = keys.EmptyPrefixes };
    }

    private async Task RejectOwnClusterAsync(BackupSelection keys, CancellationToken cancellationToken)
    {
        var prefix = keys.CoveredPrefixes is [var first, ..] ? first : Filter.Prefixes[0];
        var clusterId = await new ClusterIdentityCheck(client, options).ReadClusterIdAsync(prefix, cancellationToken);
        if (clusterId is null || clusterId == keys.Origin!.ClusterId)
        {
            throw new OwnClusterException(clusterId is null
                ? "The token may not list the keys, so the target cannot be told from the chain's own cluster."
                : "The target is the chain's own cluster, whose later writes would be reverted.");
        }
    }

    /// <summary>Lists a quorum, because a restore must work while a node is down.</summary>
    private async Task<(long EqualCount, long SavedLockCount, KeyTally Locks)> RequireOneStateAsync(
        BackupSelection keys, CancellationToken cancellationToken)
    {
        var (equalCount, savedLockCount, locks, differing) = (0L, 0L, default(KeyTally), default(KeyTally));
        await foreach (var (key, match, isLock) in new KeyComparison(client, keys, options, ReadScope.Quorum).ReadAsync(cancellationToken))
        {
            if (match == KeyMatch.Equal)
            {
                equalCount++;
            }
            else if (isLock)
            {
                locks = locks.Add(key);
                savedLockCount += match == KeyMatch.Different ? 1 : 0;
            }
            else
            {
                differing = differing.Add(key);
            }
        }

        return differing.Count == 0 ? (equalCount, savedLockCount, locks) : throw new MixedStateException(differing);
    }
}

/// <summary>The result of a restore.</summary>
/// <param name="Report">The outcomes of the keys.</param>
/// <param name="Backup">The description of the file; null if it is damaged.</param>
/// <param name="Damage">What is wrong with a file that was salvaged; null if the file is intact.</param>
public sealed record RestoreResult(WriteReport Report, BackupInfo? Backup, string? Damage)
{
    /// <summary>The selecting prefixes of which the backup has no key.</summary>
    public IReadOnlyList<string> EmptyPrefixes { get; init; } = [];
}
