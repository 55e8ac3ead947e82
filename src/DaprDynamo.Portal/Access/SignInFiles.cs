using DaprDynamo.Disk;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Persists each sign-in as an empty file whose modification time is the expiry. Changes are recorded in memory first, so that
/// <see cref="SignInRegistry"/>, which every request consults, never holds its lock while a disk hangs. Thread-safe.
/// </summary>
/// <param name="folder">The directory of the files; null to persist nothing.</param>
/// <param name="logger">Logs the failures of the disk.</param>
internal sealed class SignInFiles(string? folder, TimeProvider time, ILogger logger)
{
    private const string FileExtension = ".sign-in";

    private readonly Lock _lock = new();
    private readonly DiskGate _disk = new("The directory of sign-ins", time, logger);

    // The latest change of each sign-in whose file is outdated. An entry stays until its file is written.
    private readonly Dictionary<string, Change> _unsaved = new(StringComparer.Ordinal);

    /// <summary>Returns the expiry of each persisted sign-in, by its ID.</summary>
    internal Dictionary<string, DateTimeOffset> Load()
    {
        var files = folder is null ? [] : new DirectoryInfo(folder).GetFiles("*" + FileExtension);
        return files.ToDictionary(
            file => Path.GetFileNameWithoutExtension(file.Name), file => new DateTimeOffset(file.LastWriteTimeUtc), StringComparer.Ordinal);
    }

    /// <summary>Records a change for the next <see cref="SaveAsync"/>, without using the disk.</summary>
    /// <param name="expiry">The new expiry; null if the sign-in has ended.</param>
    internal void Record(string id, DateTimeOffset? expiry)
    {
        if (folder is null)
        {
            return;
        }

        lock (_lock)
        {
            _unsaved[id] = new Change(id, Path.Combine(folder, id + FileExtension), expiry);
        }
    }

    /// <summary>Saves the recorded changes. If the disk hangs, this method returns, and they are saved when the disk responds.</summary>
    internal Task SaveAsync() =>
        FindUnsaved() is null ? Task.CompletedTask : _disk.RunUnlessStalledAsync(SaveAll, usesDisk: true, CancellationToken.None);

    private Change? FindUnsaved()
    {
        lock (_lock)
        {
            return _unsaved.Values.FirstOrDefault();
        }
    }

    private bool SaveAll()
    {
        while (FindUnsaved() is { } change)
        {
            Save(change);
            lock (_lock)
            {
                // Keep a newer change that was recorded during the write.
                if (_unsaved[change.Id] == change)
                {
                    _unsaved.Remove(change.Id);
                }
            }
        }

        return true;
    }

    private void Save(Change change)
    {
        try
        {
            if (change.Expiry is { } expiry)
            {
                PrivateFiles.Open(change.FilePath, FileMode.Create, FileAccess.Write, FileShare.None, FileAudience.Owner).Dispose();
                File.SetLastWriteTimeUtc(change.FilePath, expiry.UtcDateTime);
            }
            else
            {
                // A sign-out must survive a power failure, or its cookie would become valid again.
                File.Delete(change.FilePath);
                DiskSync.FlushDirectory(folder!);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning(
                "Failed to save a sign-in or sign-out, so the portal may forget it after a restart. "
                + "Check that Portal:DataDirectory is writable. {Failure}",
                failure.Message);
        }
    }

    private sealed record Change(string Id, string FilePath, DateTimeOffset? Expiry);
}
