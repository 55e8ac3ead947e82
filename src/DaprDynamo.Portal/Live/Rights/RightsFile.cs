using System.Text.Json;
using DaprDynamo.Disk;
using DaprDynamo.Portal.Configuration;

namespace DaprDynamo.Portal.Live.Rights;

/// <summary>What the portal last knew about its token.</summary>
/// <param name="Fingerprint">Identifies the token, as in <c>/admin/tokens</c>.</param>
/// <param name="ReadsAllKeys">Whether the token could read all keys.</param>
internal sealed record SavedRights(string Fingerprint, bool ReadsAllKeys);

/// <summary>
/// Persists <see cref="SavedRights"/> in <c>rights.json</c>, so that a portal with all rights shows its whole history even if it restarts
/// while the nodes are down. A missing or unreadable file is treated as empty. A hanging disk delays the caller for a limited time.
/// </summary>
internal sealed class RightsFile(PortalOptions options, TimeProvider time, ILogger<RightsFile> logger)
{
    private readonly string _file = Path.Combine(options.EffectiveDataDirectory, "rights.json");
    private readonly DiskGate _disk = new("The file of the token's rights", time, logger);
    private volatile SavedRights? _saved;

    internal Task<SavedRights?> ReadAsync(CancellationToken cancellationToken) =>
        _disk.RunUnlessStalledAsync(Load, usesDisk: true, cancellationToken);

    /// <summary>Saves the rights if they have changed. The write is skipped while the disk hangs, so call it after each poll.</summary>
    internal Task WriteAsync(SavedRights rights, CancellationToken cancellationToken) =>
        rights == _saved ? Task.CompletedTask : _disk.RunUnlessStalledAsync(() => Save(rights), usesDisk: true, cancellationToken);

    private SavedRights? Load()
    {
        try
        {
            _saved = File.Exists(_file) ? JsonSerializer.Deserialize<SavedRights>(File.ReadAllText(_file)) : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException)
        {
            logger.LogWarning("Failed to read the token's rights from rights.json: {Failure}", failure.Message);
        }

        return _saved;
    }

    private bool Save(SavedRights rights)
    {
        _saved = rights;
        try
        {
            PrivateFiles.CreateDirectory(options.EffectiveDataDirectory);
            AtomicFile.Write(_file, _file + ".new", JsonSerializer.SerializeToUtf8Bytes(rights));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The history reports a directory that cannot be written, and is then empty after a restart.
            logger.LogDebug("Failed to save the token's rights to rights.json: {Failure}", failure.Message);
        }

        return true;
    }
}
