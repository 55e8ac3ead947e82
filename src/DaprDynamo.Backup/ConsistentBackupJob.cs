using DaprDynamo.Backup.Consistency;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;

namespace DaprDynamo.Backup;

/// <summary>
/// Backs up the state of one moment; see <see cref="ChangeFollower"/>. It succeeds whenever a <see cref="BackupJob"/> would: if the backup
/// cannot be made consistent, it writes a plain one with a <see cref="BackupInfo.NotConsistentReason"/>.
/// </summary>
/// <param name="client">The client of the cluster.</param>
/// <param name="options">The keys to back up. The scope must not be <see cref="ReadScope.Quorum"/>. The rate limits only the scan.</param>
public sealed class ConsistentBackupJob(DaprDynamoClient client, SourceOptions options)
{
    /// <summary>The folder of the output, which then also holds the temporary files; null to use the system's folder for those.</summary>
    public string? OutputFolder { get; init; }

    /// <summary>Called with the number of keys that have been scanned so far.</summary>
    public Action<long>? OnProgress { get; init; }

    /// <summary>The cluster whose chain the backup starts, so that it records its log position; null if no increments follow.</summary>
    public string? FollowedClusterId { get; init; }

    /// <summary>Whether to throw a <see cref="DegradedClusterException"/> instead of writing a plain backup.</summary>
    public bool RequiresConsistency { get; init; }

    private string TemporaryFolder => OutputFolder ?? Path.GetTempPath();

    /// <summary>Writes the backup.</summary>
    /// <param name="openOutput">Opens the destination, at the latest after all keys are read. The caller disposes of the stream.</param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    /// <exception cref="DegradedClusterException">The cluster cannot confirm that the backup would be complete.</exception>
    /// <exception cref="DaprDynamoException">A request of the scan failed permanently, or kept failing until the retry timeout.</exception>
    /// <exception cref="IOException">The destination could not be written.</exception>
    public async Task<BackupInfo> RunAsync(Func<BackupOrigin, Task<Stream>> openOutput, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(openOutput);
        ArgumentOutOfRangeException.ThrowIfEqual(options.Scope, ReadScope.Quorum);

        // Read one key first, to wait for a node that is down, or to fail, exactly as a plain backup does.
        var probe = new EntrySource(client, options with { MaxKeysPerSecond = 1 }) { ClusterId = FollowedClusterId };
        var firstPage = await probe.ReadPagesAsync(cancellationToken).FirstAsync(cancellationToken);
        var (backup, reason) = firstPage.IsDegraded
            ? (null, ChangeFollower.DegradedReason)
            : await TryWithSpoolAsync(CreateSource(), openOutput, cancellationToken);
        ThrowIfNotConsistent(reason);
        return backup ?? await BackupJob.RunPlainAsync(CreateSource(), openOutput, options, reason, OnProgress, cancellationToken);

        EntrySource CreateSource() => new(client, options) { ClusterId = probe.ClusterId, HasReachedCluster = true };
    }

    /// <returns>The backup; or why a plain one must be made instead, if the output has not been opened.</returns>
    private async Task<(BackupInfo? Backup, string? Reason)> TryWithSpoolAsync(
        EntrySource source, Func<BackupOrigin, Task<Stream>> openOutput, CancellationToken cancellationToken)
    {
        var startedAt = options.Time.GetUtcNow();
        var isOutputOpen = false;
        try
        {
            using var spool = new EntrySpool(() => TemporaryFile.Create(TemporaryFolder));
            var follower = new ChangeFollower(new BackupRounds(client, options.Prefix).SendAsync, spool, options);
            await follower.StartAsync(cancellationToken);
            if (follower.NotConsistentReason is { } reason)
            {
                return (null, reason);
            }

            await follower.RunAsync(ReportProgress(source.ReadPagesAsync(cancellationToken)), cancellationToken);
            ThrowIfNotConsistent(follower.NotConsistentReason);
            ThrowUnlessOutputFits(spool);
            isOutputOpen = true;
            var origin = new BackupOrigin(startedAt, options.Prefix, source.ClusterId)
            {
                ConsistentAt = follower.ConsistentAt,
                Position = follower.ConsistentAt is null || FollowedClusterId is null ? null : follower.Position,
            };
            return (await WriteAsync(await openOutput(origin), origin, follower, source.Warnings, cancellationToken), null);
        }
        catch (Exception failure) when (!isOutputOpen && EntrySpool.IsFileFailure(failure))
        {
            return (null, $"It needs temporary space in {TemporaryFolder}. {failure.Message.TrimEnd('.')}.");
        }
    }

    private static async Task<BackupInfo> WriteAsync(
        Stream output, BackupOrigin origin, ChangeFollower follower, IReadOnlyList<string> warnings, CancellationToken cancellationToken)
    {
        await using var file = new BackupFileWriter(output, origin);
        foreach (var entry in follower.ReadEntries())
        {
            await file.WriteAsync(entry, cancellationToken);
        }

        file.NotConsistentReason = follower.NotConsistentReason;
        return await file.CompleteAsync(warnings, cancellationToken) with { PauseMs = follower.PauseMs };
    }

    private IAsyncEnumerable<EntryPage> ReportProgress(IAsyncEnumerable<EntryPage> pages)
    {
        var keyCount = 0L;
        return pages.Select(page =>
        {
            keyCount += page.Entries.Count();
            OnProgress?.Invoke(keyCount);
            return page;
        });
    }

    private void ThrowIfNotConsistent(string? reason)
    {
        if (RequiresConsistency && reason is not null)
        {
            throw new DegradedClusterException(reason);
        }
    }

    /// <summary>The temporary files must not take the space that a plain backup would have had. Windows cannot measure a share.</summary>
    private void ThrowUnlessOutputFits(EntrySpool spool)
    {
        var folder = OutputFolder is null ? null : Path.GetFullPath(OutputFolder);
        if (folder is not null && !folder.StartsWith(@"\\", StringComparison.Ordinal)
            && new DriveInfo(folder).AvailableFreeSpace < spool.SizeBytes)
        {
            throw new IOException("The disk has no room for both the temporary files and the backup");
        }
    }
}
