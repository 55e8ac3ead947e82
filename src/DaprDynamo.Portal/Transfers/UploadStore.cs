using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Disk;
using DaprDynamo.Portal.Configuration;

namespace DaprDynamo.Portal.Transfers;

/// <summary>An uploaded file, which is deleted when it is disposed.</summary>
/// <param name="Name">The name that the browser reported. It is only displayed, and never used as a path.</param>
/// <param name="IsBackup">Whether the content starts like a backup.</param>
/// <param name="Release">Returns the file's size to the store's quota.</param>
internal sealed record UploadedFile(string Name, Stream Content, bool IsBackup, Action Release) : IAsyncDisposable
{
    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Release();
        await Content.DisposeAsync();
    }
}

/// <summary>
/// Keeps uploaded files on disk between their preview and their import, so that no file is held in memory. A quota keeps them from filling
/// the disk that also holds the audit log. Thread-safe.
/// </summary>
internal sealed class UploadStore(PortalOptions options)
{
    /// <summary>The maximum size of one file.</summary>
    internal const int MaxFileSizeMiB = 256;

    private const int MiB = 1024 * 1024;
    private const long MaxTotalSizeBytes = 2L * MaxFileSizeMiB * MiB;
    private const int ChunkSizeBytes = 64 * 1024;

    private long _totalSizeBytes;

    /// <summary>The directory for uploads and the other temporary files of an import. A container's /tmp may be read-only.</summary>
    internal string Directory => options.EffectiveDataDirectory;

    /// <summary>Receives a file.</summary>
    /// <param name="sizeBytes">The size that the browser has announced.</param>
    /// <param name="open">Opens the content, which must end after the announced size.</param>
    /// <param name="onProgress">Called with the number of bytes so far.</param>
    /// <exception cref="IOException">The file is too large, the quota is used up, or the upload or the disk has failed.</exception>
    internal async Task<UploadedFile> ReceiveAsync(
        string name, long sizeBytes, Func<Stream> open, Action<long> onProgress, CancellationToken cancellationToken)
    {
        if (sizeBytes is < 0 or > MaxFileSizeMiB * MiB)
        {
            throw new IOException($"The file is larger than {MaxFileSizeMiB} MiB. Use 'daprdynamo import' or 'daprdynamo restore'.");
        }

        PrivateFiles.CreateDirectory(Directory);
        var file = new UploadedFile(name, TemporaryFile.Create(Directory), false, () => Interlocked.Add(ref _totalSizeBytes, -sizeBytes));
        var totalSizeBytes = Interlocked.Add(ref _totalSizeBytes, sizeBytes);
        try
        {
            if (totalSizeBytes > MaxTotalSizeBytes)
            {
                throw new IOException("The portal has no space for this file while other pages hold theirs. Try again later.");
            }

            await using var source = open();
            await CopyAsync(source, file.Content, sizeBytes, onProgress, cancellationToken);
            file.Content.Position = 0;
            return file with { IsBackup = await BackupFileReader.HasHeaderAsync(file.Content, cancellationToken) };
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    private static async Task CopyAsync(
        Stream source, Stream target, long sizeBytes, Action<long> onProgress, CancellationToken cancellationToken)
    {
        var chunk = new byte[ChunkSizeBytes];
        while (target.Position < sizeBytes)
        {
            var part = chunk.AsMemory(0, (int)Math.Min(chunk.Length, sizeBytes - target.Position));
            await source.ReadExactlyAsync(part, cancellationToken);
            await target.WriteAsync(part, cancellationToken);
            onProgress(target.Position);
        }

        await target.FlushAsync(cancellationToken);
    }
}
