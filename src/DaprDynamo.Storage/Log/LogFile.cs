using DaprDynamo.Disk;
using DaprDynamo.Storage.Database;
using Microsoft.Win32.SafeHandles;

namespace DaprDynamo.Storage.Log;

/// <summary>
/// A log file on disk. It is extended with zeros in large steps, because an fsync is slower when the file size has changed.
/// </summary>
internal sealed class LogFile : ILogFile
{
    private const int GrowthStepSizeBytes = 1024 * 1024;

    private readonly FileStream _file;
    private readonly SafeFileHandle _handle;

    private LogFile(FileStream file)
    {
        _file = file;
        _handle = file.SafeFileHandle;
        SizeBytes = file.Length;
    }

    /// <inheritdoc/>
    public long SizeBytes { get; private set; }

    /// <summary>Opens the file, or creates it with the permissions of the database beside it.</summary>
    /// <exception cref="IOException">The disk is full, or failed.</exception>
    public static LogFile Open(string path)
    {
        var databasePath = Path.Combine(Path.GetDirectoryName(path)!, SqliteFile.FileName);
        var file = PrivateFiles.Open(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read, modelPath: databasePath);
        try
        {
            return new(file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public byte[] Read()
    {
        var bytes = new byte[SizeBytes];
        _file.Position = 0;
        var read = _file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        return bytes[..read];
    }

    /// <inheritdoc/>
    public void Write(ReadOnlySpan<byte> bytes, long offset)
    {
        while (offset + bytes.Length > SizeBytes)
        {
            RandomAccess.Write(_handle, new byte[GrowthStepSizeBytes], SizeBytes);
            SizeBytes += GrowthStepSizeBytes;
        }

        RandomAccess.Write(_handle, bytes, offset);
    }

    /// <inheritdoc/>
    public void Sync() => DiskSync.Flush(_handle);

    public void Dispose() => _file.Dispose();
}
