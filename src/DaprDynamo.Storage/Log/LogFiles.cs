using System.Buffers.Binary;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Disk;

namespace DaprDynamo.Storage.Log;

/// <summary>
/// The two files that logs are written to in turns: log n lies in file n mod 2, over what was there before. What is left of older logs is told
/// apart by their numbers. Used by one thread at a time.
/// </summary>
/// <param name="folder">The data directory.</param>
/// <param name="maxSizeBytes">The most that both may take, in bytes.</param>
/// <param name="firstNumber">The number of the first log of all, drawn at random, so that no leftover is taken for one.</param>
/// <param name="open">Opens a file, or makes it.</param>
/// <param name="faults">Makes the exceptions.</param>
internal sealed class LogFiles(string folder, int maxSizeBytes, ulong firstNumber, Func<string, ILogFile> open, StoreFaults faults) : IDisposable
{
    private readonly string[] _paths = [Path.Combine(folder, "records-0.log"), Path.Combine(folder, "records-1.log")];
    private readonly ILogFile?[] _files = new ILogFile?[2];
    private byte[] _buffer = [];
    private int _offset;
    private uint _lastChecksum;
    private StoreDamagedException? _failure;

    /// <summary>
    /// Why nothing more is written; null while the disk works. A sync has failed: its batch may come back after a restart, so nothing must
    /// change before that.
    /// </summary>
    public StoreDamagedException? Failure => Volatile.Read(ref _failure);

    /// <summary>
    /// Whether the disk was too full for the last batch. It may still be in the log, and must be over before its records change elsewhere.
    /// </summary>
    public bool HasRefusedBatch { get; private set; }

    /// <summary>The number of the log that is written; 0 while there is none.</summary>
    public ulong Number { get; private set; }

    /// <summary>The most that one log may take, in bytes.</summary>
    public int MaxLogSizeBytes => maxSizeBytes / 2;

    /// <summary>How much of it the log that is written takes, 0 to 1. May be asked by any thread.</summary>
    public double Fullness => (double)Volatile.Read(ref _offset) / MaxLogSizeBytes;

    /// <summary>What both files take on disk, in bytes.</summary>
    public long SizeBytes => _files.Sum(file => file?.SizeBytes ?? 0);

    /// <summary>Whether the log that is written can take so many bytes more.</summary>
    public bool HasRoomFor(long sizeBytes) => _offset + sizeBytes <= MaxLogSizeBytes;

    /// <summary>Makes the files.</summary>
    /// <returns>The number of the first log that is to be written to them.</returns>
    /// <exception cref="IOException">There is no room for them, or the disk failed.</exception>
    public ulong Create()
    {
        Open();
        DiskSync.RunFolder(folder);
        return firstNumber;
    }

    /// <summary>Begins a log, over the one before the last.</summary>
    public void Begin(ulong number) => (Number, _offset, HasRefusedBatch) = (number, 0, false);

    /// <summary>Writes a batch to the log; it is on disk when the call returns.</summary>
    /// <returns>False when the disk did not take the bytes. The next batch is written over them then: see <see cref="HasRefusedBatch"/>.</returns>
    /// <exception cref="StoreDamagedException">The disk failed in a way that leaves open what is on it: see <see cref="Failure"/>.</exception>
    public bool TryAppend(LogChanges changes, int sizeBytes)
    {
        if (_buffer.Length < sizeBytes)
        {
            _buffer = new byte[Math.Max(sizeBytes, _buffer.Length * 2)];
        }

        var batch = _buffer.AsSpan(0, sizeBytes);
        var checksum = LogBatch.Write(batch, Number, _lastChecksum, changes);
        var file = _files[Number % 2]!;
        HasRefusedBatch = true;
        try
        {
            file.Write(batch, _offset);
        }
        catch (IOException)
        {
            return false;
        }

        try
        {
            file.Sync();
        }
        catch (IOException error) when (DiskErrors.SaysFull(error))
        {
            return false;
        }
        catch (IOException error)
        {
            var failure = StoreFaults.SyncFailed(PathOf(Number), error);
            Volatile.Write(ref _failure, failure);
            throw failure;
        }

        _offset += sizeBytes;
        (_lastChecksum, HasRefusedBatch) = (checksum, false);
        return true;
    }

    /// <summary>Reads the logs that a crash has left behind, and begins the one after them. It must not be written before these are in the database.</summary>
    /// <param name="first">The number of the first log that is not in the database.</param>
    /// <exception cref="StoreDamagedException">A batch is missing or damaged that had been on disk.</exception>
    public List<LogBatch> Recover(ulong first)
    {
        var batches = new List<LogBatch>();
        if (_paths.FirstOrDefault(path => !File.Exists(path)) is { } missing)
        {
            throw faults.Damaged($"the write-ahead log '{missing}' is missing");
        }

        bool isFirstEmpty;
        try
        {
            Open();
            // What is read here is shown to others. If the last process was killed before it could sync it, a power cut would take it back.
            Array.ForEach(_files, file => file!.Sync());
            Read(first, batches);
            isFirstEmpty = batches.Count == 0;
            Read(first + 1, batches);
        }
        catch (IOException error) when (DiskErrors.SaysFull(error))
        {
            throw faults.OpeningSyncFailed(error);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw faults.Damaged($"its write-ahead logs cannot be read ({error.Message})", error);
        }

        if (isFirstEmpty && batches.Count > 0)
        {
            throw faults.Damaged($"the write-ahead log '{PathOf(first)}' has lost its contents");
        }

        Begin(first + 2);
        return batches;
    }

    /// <summary>Deletes the files, when there is nothing in them that is not in the database.</summary>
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

    private void Read(ulong number, List<LogBatch> batches)
    {
        var bytes = _files[number % 2]!.Read().AsSpan();
        for (; LogBatch.TryRead(bytes, number, out var batch); bytes = bytes[batch.SizeBytes..])
        {
            if (batches is [.., var last, var refused] && refused.Checksum != batch.PreviousChecksum && last.Checksum == batch.PreviousChecksum)
            {
                // The disk was full, nobody was told that it is there, and the log was over with it.
                batches.Remove(refused);
            }

            if (batches is [.., var previous] && previous.Checksum != batch.PreviousChecksum)
            {
                throw faults.Damaged($"part of the write-ahead log '{PathOf(number - 1)}' cannot be read");
            }

            batches.Add(batch);
        }

        // The last batch may be cut off: nobody was told that it is on disk. But then nothing was written after it.
        if (HasBatch(bytes, number))
        {
            throw faults.Damaged($"part of the write-ahead log '{PathOf(number)}' cannot be read");
        }
    }

    private static bool HasBatch(ReadOnlySpan<byte> bytes, ulong number)
    {
        Span<byte> mark = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(mark, number);
        for (int at; (at = bytes.IndexOf(mark)) >= 0; bytes = bytes[(at + 1)..])
        {
            if (at >= LogBatch.NumberOffset && LogBatch.IsAt(bytes[(at - LogBatch.NumberOffset)..], number))
            {
                return true;
            }
        }

        return false;
    }
}
