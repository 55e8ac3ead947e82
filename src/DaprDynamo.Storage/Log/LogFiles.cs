using System.Buffers.Binary;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Disk;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage.Log;

/// <summary>
/// The two files that the write-ahead log alternates between. Each switch starts a new log with the next sequence number, and log n
/// overwrites file n mod 2. Each batch of writes includes its log's sequence number, which distinguishes it from older content that remains
/// in the file. Not thread-safe.
/// </summary>
/// <param name="folder">The data directory.</param>
/// <param name="maxSizeBytes">The maximum total size of both files, in bytes.</param>
/// <param name="firstNumber">The first log's sequence number. It is random, so that stale file content is not mistaken for a batch.</param>
/// <param name="open">Opens or creates a file.</param>
/// <param name="exceptions">Creates the exceptions.</param>
/// <param name="time">Measures how long appends take.</param>
internal sealed class LogFiles(
    string folder, int maxSizeBytes, ulong firstNumber, Func<string, ILogFile> open, StoreExceptionFactory exceptions, TimeProvider time)
    : IDisposable
{
    private static readonly TimeSpan MinFsyncSampleSpacing = TimeSpan.FromMilliseconds(50);

    private readonly string[] _paths = [Path.Combine(folder, "records-0.log"), Path.Combine(folder, "records-1.log")];
    private readonly ILogFile?[] _files = new ILogFile?[2];
    private byte[] _buffer = [];
    private int _appendOffset;
    private long _reservedSizeBytes;
    private long _appendCount;
    private uint _lastChecksum;
    private StoreCorruptException? _fsyncFailure;

    /// <summary>
    /// The fsync failure that stopped all writes; null while the disk works. The batch whose fsync failed may still have reached the disk,
    /// and recovery would replay it over any newer data. No record may therefore change until the node restarts.
    /// </summary>
    public StoreCorruptException? FsyncFailure => Volatile.Read(ref _fsyncFailure);

    /// <summary>
    /// Whether the last append failed, usually on a full disk. The failed batch may still be in the file, and crash recovery could replay
    /// it over newer data. The caller must therefore switch to a new log before it writes records directly to the database.
    /// </summary>
    public bool HasLastAppendFailed { get; private set; }

    /// <summary>The sequence number of the write-ahead log that commits are appended to; 0 if no log has been started.</summary>
    public ulong CurrentLogNumber { get; private set; }

    /// <summary>The number of batches that have become durable since the store was opened. Thread-safe.</summary>
    public long AppendCount => Interlocked.Read(ref _appendCount);

    /// <summary>How long recent appends took to become durable. Thread-safe.</summary>
    public RecentDurations FsyncDurations { get; } = new(time, MinFsyncSampleSpacing);

    /// <summary>The maximum size of each of the two write-ahead log files, in bytes.</summary>
    public int MaxLogSizeBytes => maxSizeBytes / 2;

    /// <summary>The used fraction of the current log, 0 to 1. Thread-safe.</summary>
    public double UsedFraction => (double)(Volatile.Read(ref _appendOffset) + Volatile.Read(ref _reservedSizeBytes)) / MaxLogSizeBytes;

    /// <summary>The total size of the two write-ahead log files, in bytes.</summary>
    public long SizeBytes => _files.Sum(file => file?.SizeBytes ?? 0);

    /// <summary>Whether a batch of this size fits in the current log.</summary>
    public bool HasSpaceFor(long sizeBytes) => _appendOffset + _reservedSizeBytes + sizeBytes <= MaxLogSizeBytes;

    /// <summary>Counts bytes as used that the current log does not hold, but that its flush will write.</summary>
    public void Reserve(long sizeBytes) => Volatile.Write(ref _reservedSizeBytes, _reservedSizeBytes + sizeBytes);

    /// <summary>Creates the two files that the write-ahead log alternates between.</summary>
    /// <returns>The sequence number with which writing starts. It increases each time the log switches files.</returns>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public ulong Create()
    {
        Open();
        DiskSync.FlushDirectory(folder);
        return firstNumber;
    }

    /// <summary>Starts a new log with the given number. The two files alternate, so log n overwrites the file of log n - 2.</summary>
    public void StartLog(ulong number)
    {
        CurrentLogNumber = number;
        _appendOffset = 0;
        _reservedSizeBytes = 0;
        HasLastAppendFailed = false;
    }

    /// <summary>Appends a batch to the current log, and returns when it is durable.</summary>
    /// <returns>False if the write failed. The next batch then overwrites this one; see <see cref="HasLastAppendFailed"/>.</returns>
    /// <exception cref="StoreCorruptException">The fsync failed, so the content on disk is unknown; see
    /// <see cref="FsyncFailure"/>.</exception>
    public bool TryAppend(LogChanges changes, int sizeBytes)
    {
        if (_buffer.Length < sizeBytes)
        {
            _buffer = new byte[sizeBytes + (sizeBytes / 4)];
        }

        var batch = _buffer.AsSpan(0, sizeBytes);
        var checksum = LogBatch.Write(batch, CurrentLogNumber, _lastChecksum, changes);
        var file = _files[CurrentLogNumber % 2]!;
        var startedAt = time.GetTimestamp();
        HasLastAppendFailed = true;
        try
        {
            file.Write(batch, _appendOffset);
        }
        catch (Exception error) when (DiskErrors.IsFileError(error))
        {
            return false;
        }

        try
        {
            file.Sync();
        }
        catch (IOException error) when (DiskErrors.IsDiskFull(error))
        {
            return false;
        }
        catch (IOException error)
        {
            var failure = StoreExceptionFactory.SyncFailed(PathOf(CurrentLogNumber), error);
            Volatile.Write(ref _fsyncFailure, failure);
            throw failure;
        }

        FsyncDurations.Record(time.GetElapsedTime(startedAt));
        _appendOffset += sizeBytes;
        Interlocked.Increment(ref _appendCount);
        _lastChecksum = checksum;
        HasLastAppendFailed = false;
        return true;
    }

    /// <summary>
    /// Reads the logs that a crash left behind, and starts the next log. The caller must flush the recovered batches to the database before
    /// it appends, because the new log overwrites them.
    /// </summary>
    /// <param name="oldestUnflushedLogNumber">The number of the oldest log that is not flushed to the database.</param>
    /// <exception cref="StoreCorruptException">A batch that was durable is missing or corrupt.</exception>
    /// <exception cref="IOException">The disk is full or failed, or another program holds a file.</exception>
    public List<LogBatch> Recover(ulong oldestUnflushedLogNumber)
    {
        var batches = new List<LogBatch>();
        if (_paths.FirstOrDefault(path => !FileProbe.Exists(path)) is { } missing)
        {
            throw exceptions.Corrupt($"the write-ahead log '{missing}' is missing");
        }

        bool isFirstEmpty;
        try
        {
            HeldFiles.Retry(Open);
            // Sync the log files before reading them. A killed process may have left batches in the page cache only, and a power failure
            // could otherwise lose those batches after clients have read their data.
            Array.ForEach(_files, file => file!.Sync());
            ReadBatches(oldestUnflushedLogNumber, batches);
            isFirstEmpty = batches.Count == 0;
            ReadBatches(oldestUnflushedLogNumber + 1, batches);
        }
        catch (InvalidDataException error)
        {
            throw exceptions.Corrupt($"its write-ahead logs cannot be read ({error.Message})", error);
        }

        if (isFirstEmpty && batches.Count > 0)
        {
            throw exceptions.Corrupt($"the write-ahead log '{PathOf(oldestUnflushedLogNumber)}' has lost its contents");
        }

        StartLog(oldestUnflushedLogNumber + 2);
        return batches;
    }

    /// <summary>Deletes the two write-ahead log files. Call it only after all their content is in the database.</summary>
    public void Delete()
    {
        Dispose();
        foreach (var path in _paths)
        {
            File.Delete(path);
        }
    }

    public void Dispose()
    {
        foreach (var file in _files)
        {
            file?.Dispose();
        }
    }

    private void Open()
    {
        for (var i = 0; i < _files.Length; i++)
        {
            _files[i] ??= open(_paths[i]);
        }
    }

    private string PathOf(ulong number) => _paths[number % 2];

    private void ReadBatches(ulong number, List<LogBatch> batches)
    {
        var bytes = _files[number % 2]!.Read().AsSpan();
        var registers = new Dictionary<Key, ReadOnlyMemory<byte>>();
        for (; LogBatch.TryRead(bytes, number, registers, out var batch); bytes = bytes[batch.SizeBytes..])
        {
            if (batches is [.., var last, var failed] && failed.Checksum != batch.PreviousChecksum
                && last.Checksum == batch.PreviousChecksum)
            {
                // Discard the previous batch: the current batch's PreviousChecksum refers to the batch before that one. The writer leaves a
                // batch out of this checksum chain only if appending it failed on a full disk, so it was never acknowledged.
                batches.Remove(failed);
            }

            if (batches is [.., var previous] && previous.Checksum != batch.PreviousChecksum)
            {
                throw exceptions.Corrupt($"part of the write-ahead log '{PathOf(number - 1)}' cannot be read");
            }

            batches.Add(batch);
        }

        // Report corruption if an intact batch follows the point where reading stopped. Otherwise the rest is at most a partly written last
        // batch, which is harmless because it was never acknowledged.
        if (ContainsIntactBatch(bytes, number))
        {
            throw exceptions.Corrupt($"part of the write-ahead log '{PathOf(number)}' cannot be read");
        }
    }

    private static bool ContainsIntactBatch(ReadOnlySpan<byte> bytes, ulong number)
    {
        Span<byte> mark = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(mark, number);
        var at = bytes.IndexOf(mark);
        while (at >= 0)
        {
            if (at >= LogBatch.LogNumberOffset && LogBatch.StartsWithBatch(bytes[(at - LogBatch.LogNumberOffset)..], number))
            {
                return true;
            }

            bytes = bytes[(at + 1)..];
            at = bytes.IndexOf(mark);
        }

        return false;
    }
}
