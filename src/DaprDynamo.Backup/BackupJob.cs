using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;

namespace DaprDynamo.Backup;

/// <summary>Backs up a serving cluster: it streams the entries of a listing into a backup file.</summary>
public static class BackupJob
{
    private const string TransactionsReason = "Transactions ran meanwhile, so it may hold only a part of one.";

    /// <summary>Writes a backup. If it fails, the output lacks its end, and no reader takes it for a complete backup.</summary>
    /// <param name="client">The client of the cluster.</param>
    /// <param name="output">The destination, which the caller disposes of. Nothing is written to it before the first page is read.</param>
    /// <param name="options">The keys to back up. The scope must not be <see cref="ReadScope.Quorum"/>, which can miss writes.</param>
    /// <param name="onProgress">Called after each key with the number of keys so far.</param>
    /// <exception cref="DegradedClusterException">The cluster cannot confirm that the backup would be complete.</exception>
    /// <exception cref="DaprDynamoException">A request failed permanently, or kept failing until the retry timeout.</exception>
    /// <exception cref="IOException">The destination could not be written.</exception>
    public static Task<BackupInfo> RunAsync(
        IDaprDynamoClient client,
        Stream output,
        SourceOptions options,
        Action<long>? onProgress = null,
        CancellationToken cancellationToken = default) =>
        RunAsync(client, _ => Task.FromResult(output), options, onProgress, cancellationToken);

    /// <summary>Writes a backup to a destination whose name depends on the backup's origin.</summary>
    /// <param name="client">The client of the cluster.</param>
    /// <param name="openOutput">Opens the destination after the first page is read. The caller disposes of the stream.</param>
    /// <param name="options">The keys to back up. The scope must not be <see cref="ReadScope.Quorum"/>, which can miss writes.</param>
    /// <param name="onProgress">Called after each key with the number of keys so far.</param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    public static Task<BackupInfo> RunAsync(
        IDaprDynamoClient client,
        Func<BackupOrigin, Task<Stream>> openOutput,
        SourceOptions options,
        Action<long>? onProgress = null,
        CancellationToken cancellationToken = default) =>
        RunPlainAsync(new(client, options), openOutput, options, notConsistentReason: null, onProgress, cancellationToken);

    /// <summary>Writes a backup that is not of one moment. The reason is null unless the caller wanted one that is.</summary>
    internal static async Task<BackupInfo> RunPlainAsync(
        EntrySource source,
        Func<BackupOrigin, Task<Stream>> openOutput,
        SourceOptions options,
        string? notConsistentReason,
        Action<long>? onProgress,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(openOutput);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfEqual(options.Scope, ReadScope.Quorum);
        var startedAt = options.Time.GetUtcNow();
        await using var entries = source.ReadAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);

        // Read the first page before creating the writer, so that a caller can still send an error instead of the file.
        var hasEntry = await entries.MoveNextAsync();
        var output = await openOutput(new BackupOrigin(startedAt, options.Prefix, source.ClusterId));
        await using var file = new BackupFileWriter(output, startedAt, options.Prefix, source.ClusterId);
        while (hasEntry)
        {
            await file.WriteAsync(entries.Current, cancellationToken);
            onProgress?.Invoke(file.KeyCount);
            hasEntry = await entries.MoveNextAsync();
        }

        file.NotConsistentReason = notConsistentReason ?? (source.HaveTransactionsRun ? TransactionsReason : null);
        return await file.CompleteAsync(source.Warnings, cancellationToken);
    }
}
