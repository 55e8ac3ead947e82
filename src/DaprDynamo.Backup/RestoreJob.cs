using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;

namespace DaprDynamo.Backup;

/// <summary>Restores a backup file into a cluster of any size: it streams the file's entries into an <see cref="EntryWriter"/>.</summary>
/// <param name="client">The client of the cluster.</param>
/// <param name="options">How the entries are written.</param>
public sealed class RestoreJob(IDaprDynamoClient client, WriteOptions options)
{
    private readonly EntryWriter _writer = new(client, options with { IsRestore = true });

    /// <summary>The prefix of the keys to restore; empty for all keys.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The prefixes of the keys that are not restored.</summary>
    public IReadOnlyList<string> ExcludedPrefixes { get; init; } = [];

    /// <summary>Whether to restore the intact entries of a damaged file, up to the damage, instead of failing.</summary>
    public bool Salvages { get; init; }

    /// <summary>Called once the file has been verified, with the number of keys to restore. A pipe cannot be verified in advance.</summary>
    public Action<long>? OnVerified { get; init; }

    /// <summary>The totals so far. They remain available after a failure.</summary>
    public WriteReport Report => _writer.Report;

    /// <inheritdoc cref="EntryWriter.HasHadUnknownOutcome"/>
    public bool HasHadUnknownOutcome => _writer.HasHadUnknownOutcome;

    /// <summary>
    /// Restores the backup. A stream that can seek is verified completely before anything is written. From any other stream, the intact
    /// entries before the damage have been written when the damage is found.
    /// </summary>
    /// <param name="input">The backup file, which the caller disposes of.</param>
    /// <param name="cancellationToken">Cancels the restore. Keys that were already written remain.</param>
    /// <exception cref="BackupFileException">The file is not a backup, has a newer format, or is damaged and not salvaged.</exception>
    /// <exception cref="DaprDynamoException">A request failed permanently, or kept failing until the retry timeout.</exception>
    /// <exception cref="IOException">The file could not be read.</exception>
    public async Task<RestoreResult> RunAsync(Stream input, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(input);
        var filter = new KeyFilter(Prefix) { ExcludedPrefixes = ExcludedPrefixes };
        var keys = new BackupSelection(input, filter) { IsIncrement = options.AppliesChanges };
        if (input.CanSeek)
        {
            // Ignore damage that is salvaged here. The second pass finds it again, and reports it.
            await SalvageAsync(keys.VerifyAsync(cancellationToken));
            OnVerified?.Invoke(keys.KeyCount);
        }

        var damage = await SalvageAsync(_writer.WriteAsync(keys.ReadAsync(cancellationToken), cancellationToken));
        return new RestoreResult(Report, keys.Info, damage);
    }

    /// <summary>Waits for one pass over the file. Damage ends the pass without an exception if the caller wants to salvage it.</summary>
    /// <returns>What is wrong with the file; null if it is intact.</returns>
    private async Task<string?> SalvageAsync(Task pass)
    {
        try
        {
            await pass;
            return null;
        }
        catch (BackupFileException damage) when (Salvages && damage.IsSalvageable)
        {
            return damage.Message;
        }
    }
}

/// <summary>The result of a restore.</summary>
/// <param name="Report">The outcomes of the keys.</param>
/// <param name="Backup">The description of the file; null if it is damaged.</param>
/// <param name="Damage">What is wrong with a file that was salvaged; null if the file is intact.</param>
public sealed record RestoreResult(WriteReport Report, BackupInfo? Backup, string? Damage);
