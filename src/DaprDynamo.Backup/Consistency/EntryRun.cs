using System.IO.Compression;
using DaprDynamo.Backup.Entries;

namespace DaprDynamo.Backup.Consistency;

/// <summary>A compressed temporary file of entries, which is written once and then read. An entry may have no values.</summary>
/// <param name="file">An empty stream that can seek. The run disposes of it.</param>
internal sealed class EntryRun(Stream file) : IDisposable
{
    private const int BufferSizeBytes = 64 * 1024;

    private readonly BinaryWriter _writer =
        new(new BufferedStream(new DeflateStream(file, CompressionLevel.Fastest, leaveOpen: true), BufferSizeBytes));

    private long _count;

    internal long SizeBytes => file.Length;

    /// <exception cref="IOException">The file could not be written.</exception>
    internal void Append(IEnumerable<Entry> entries)
    {
        foreach (var (key, values) in entries)
        {
            _writer.Write(key);
            _writer.Write7BitEncodedInt(values.Count);
            foreach (var (json, expiresAt) in values)
            {
                _writer.Write7BitEncodedInt(json.Utf8.Length);
                _writer.Write(json.Utf8.Span);
                _writer.Write7BitEncodedInt64(expiresAt?.UtcTicks ?? 0);
            }

            _count++;
        }
    }

    /// <exception cref="IOException">The file could not be written.</exception>
    internal void Complete()
    {
        _writer.Dispose();
        file.Flush();
    }

    /// <summary>Reads a completed run. Only one reading may be in progress.</summary>
    internal IEnumerable<Entry> Read()
    {
        file.Position = 0;
        using var reader =
            new BinaryReader(new BufferedStream(new DeflateStream(file, CompressionMode.Decompress, leaveOpen: true), BufferSizeBytes));
        for (var number = 0L; number < _count; number++)
        {
            var key = reader.ReadString();
            var values = new EntryValue[reader.Read7BitEncodedInt()];
            for (var i = 0; i < values.Length; i++)
            {
                var json = new byte[reader.Read7BitEncodedInt()];
                reader.BaseStream.ReadExactly(json);
                var ticks = reader.Read7BitEncodedInt64();
                values[i] = new(new(json), ticks == 0 ? null : new DateTimeOffset(ticks, TimeSpan.Zero));
            }

            yield return new(key, values);
        }
    }

    public void Dispose()
    {
        foreach (var owned in (IDisposable[])[_writer, file])
        {
            try
            {
                owned.Dispose();
            }
            catch (Exception failure) when (EntrySpool.IsFileFailure(failure))
            {
                // Only an abandoned run has output left to flush.
            }
        }
    }
}
