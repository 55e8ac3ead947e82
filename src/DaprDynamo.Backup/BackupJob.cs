using DaprDynamo.Backup.Consistency;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Backup.Text;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;

namespace DaprDynamo.Backup;

/// <summary>
/// Backs up the state of one moment while the cluster serves; see <see cref="ChangeFollower"/>. It saves a mere scan, with a
/// <see cref="BackupInfo.NotConsistentReason"/>, only if the caller accepts that, or accepts a degraded cluster and finds one.
/// </summary>
/// <param name="client">The client of the cluster.</param>
/// <param name="options">The keys to back up. The scope must not be <see cref="ReadScope.Quorum"/>. The rate limits only the scan.</param>
public sealed class BackupJob(DaprDynamoClient client, SourceOptions options)
{
    // A node's crash or a ring change ends one attempt. The next finds the cluster either healthy or degraded.
    private const int MaxAttempts = 2;

    /// <summary>The folder for the temporary files, which must also have room for the output; null for the system's folder.</summary>
    public string? OutputFolder { get; init; }

    /// <summary>The size of the temporary files beyond which the scan gives up its moment.</summary>
    public long MaxTemporarySizeBytes { get; init; } = long.MaxValue;

    /// <summary>Called with the number of keys that have been scanned so far.</summary>
    public Action<long>? OnProgress { get; init; }

    /// <summary>The chain that the backup starts, so that it records its log position; null if no increments follow.</summary>
    public (string ClusterId, TimeSpan Interval)? Chain { get; init; }

    /// <summary>Whether to save a backup that may hold part of a transaction, if no moment can be had.</summary>
    public bool AcceptsInconsistency { get; init; }

    private string TemporaryFolder => OutputFolder ?? Path.GetTempPath();

    /// <summary>Writes the backup. If it fails, the output lacks its end, and no reader takes it for a complete backup.</summary>
    /// <param name="output">The destination, which the caller disposes of. Nothing is written to it before the first page is read.</param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    /// <exception cref="DegradedClusterException">The cluster cannot confirm that the backup would be complete.</exception>
    /// <exception cref="InconsistentBackupException">No moment could be had.</exception>
    /// <exception cref="DaprDynamoException">A request of the scan failed permanently, or kept failing until the retry timeout.</exception>
    /// <exception cref="IOException">The destination could not be written.</exception>
    public Task<BackupInfo> RunAsync(Stream output, CancellationToken cancellationToken = default) =>
        RunAsync(_ => Task.FromResult(output), cancellationToken);

    /// <summary>Writes the backup to a destination whose name depends on the backup's origin.</summary>
    /// <param name="openOutput">Opens the destination, at the latest after all keys are read. The caller disposes of the stream.</param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    /// <inheritdoc cref="RunAsync(Stream, CancellationToken)" path="/exception"/>
    public async Task<BackupInfo> RunAsync(Func<BackupOrigin, Task<Stream>> openOutput, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfEqual(options.Scope, ReadScope.Quorum);
        var clusterId = Chain?.ClusterId;
        for (var attempt = 1; ; attempt++)
        {
            // Read one key first, to wait for a node that is down, or to fail.
            var probe = CreateSource(options with { MaxKeysPerSecond = 1 });
            var isDegraded = (await probe.ReadPagesAsync(cancellationToken).FirstAsync(cancellationToken)).IsDegraded;
            clusterId = probe.ClusterId;
            var (backup, reason, isRepeatable) = isDegraded
                ? (null, ChangeFollower.DegradedReason, false)
                : await TryWithSpoolAsync(CreateSource(options), openOutput, cancellationToken);
            if (backup is not null || isDegraded || AcceptsInconsistency)
            {
                return backup ?? await WriteScanAsync(CreateSource(options), openOutput, reason!, cancellationToken);
            }

            if (!isRepeatable || attempt == MaxAttempts)
            {
                throw new InconsistentBackupException(reason!);
            }

            options.OnRetry?.Invoke(reason!);
        }

        EntrySource CreateSource(SourceOptions read) =>
            new(client, read) { ClusterId = clusterId, HasReachedCluster = clusterId is not null };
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

    /// <returns>The backup; or why there is no moment, if the output has not been opened.</returns>
    private async Task<(BackupInfo? Backup, string? Reason, bool IsRepeatable)> TryWithSpoolAsync(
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
                return (null, reason, true);
            }

            var pages = source.ReadPagesAsync(cancellationToken).TakeWhile(_ => IsUsable());
            await follower.RunAsync(Observe(pages, spool), cancellationToken);
            if (!IsUsable())
            {
                return (null, follower.NotConsistentReason, true);
            }

            ThrowUnlessOutputFits(spool);
            isOutputOpen = true;
            var origin = new BackupOrigin(startedAt, options.Prefix, source.ClusterId)
            {
                ConsistentAt = follower.ConsistentAt,
                Position = follower.ConsistentAt is null || Chain is null ? null : follower.Position,
                Interval = Chain?.Interval,
            };
            return (await WriteAsync(await openOutput(origin), origin, follower, source.Warnings, cancellationToken), null, false);

            // Once this has ended the scan early, it stays false, because no further page is read.
            bool IsUsable() => follower.NotConsistentReason is null || AcceptsInconsistency || source.Warnings.Count > 0;
        }
        catch (Exception failure) when (!isOutputOpen && EntrySpool.IsFileFailure(failure))
        {
            return (null, $"It needs temporary space in {TemporaryFolder}. {StorageFailure.Explain(failure)}", false);
        }
    }

    /// <summary>Streams a scan into the file, without temporary space.</summary>
    private async Task<BackupInfo> WriteScanAsync(
        EntrySource source, Func<BackupOrigin, Task<Stream>> openOutput, string notConsistentReason, CancellationToken cancellationToken)
    {
        var origin = new BackupOrigin(options.Time.GetUtcNow(), options.Prefix, source.ClusterId);
        await using var file = new BackupFileWriter(await openOutput(origin), origin) { NotConsistentReason = notConsistentReason };
        await foreach (var entry in source.ReadAsync(cancellationToken))
        {
            await file.WriteAsync(entry, cancellationToken);
            OnProgress?.Invoke(file.KeyCount);
        }

        return await file.CompleteAsync(source.Warnings, cancellationToken);
    }

    private IAsyncEnumerable<EntryPage> Observe(IAsyncEnumerable<EntryPage> pages, EntrySpool spool)
    {
        var keyCount = 0L;
        return pages.Select(page =>
        {
            keyCount += page.Entries.Count();
            OnProgress?.Invoke(keyCount);
            return spool.SizeBytes <= MaxTemporarySizeBytes
                ? page
                : throw new IOException($"The limit is {SizeText.Of(MaxTemporarySizeBytes)}");
        });
    }

    /// <summary>The temporary files must not take the space that a mere scan would have had. Windows cannot measure a share.</summary>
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
