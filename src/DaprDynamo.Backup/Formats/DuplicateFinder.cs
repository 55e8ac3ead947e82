namespace DaprDynamo.Backup.Formats;

/// <summary>A record whose key occurs earlier in the file.</summary>
/// <param name="Index">The record's number among all records, counting from 0.</param>
/// <param name="First">The position of the first record with the key.</param>
internal readonly record struct DuplicateKey(string Key, int Index, RecordPosition Position, RecordPosition First);

/// <summary>
/// Finds repeated keys without holding all keys in memory. It spreads the keys over temporary files by their hash codes. Equal keys share
/// a file, so the files can be searched one at a time.
/// </summary>
/// <param name="directory">The directory for the temporary files.</param>
internal sealed class DuplicateFinder(string directory) : IDisposable
{
    private const int BucketCount = 64;

    private readonly BinaryWriter?[] _buckets = new BinaryWriter?[BucketCount];

    /// <summary>Records a key. Call it in the order of the file.</summary>
    internal void Add(string key, int index, RecordPosition position)
    {
        var bucket = (uint)key.GetHashCode(StringComparison.Ordinal) % BucketCount;
        var writer = _buckets[bucket] ??= new BinaryWriter(TemporaryFile.Create(directory));
        writer.Write(key);
        writer.Write7BitEncodedInt(index);
        writer.Write7BitEncodedInt64(position.Line);
        writer.Write7BitEncodedInt64(position.Item ?? 0);
    }

    /// <summary>Returns every record whose key was added before, in no particular order.</summary>
    internal IEnumerable<DuplicateKey> FindAll(CancellationToken cancellationToken)
    {
        var firstPositions = new Dictionary<string, RecordPosition>(StringComparer.Ordinal);
        foreach (var file in _buckets.OfType<BinaryWriter>().Select(writer => writer.BaseStream))
        {
            cancellationToken.ThrowIfCancellationRequested();
            firstPositions.Clear();
            var length = file.Position;
            file.Position = 0;
            using var reader = new BinaryReader(file, System.Text.Encoding.UTF8, leaveOpen: true);
            while (file.Position < length)
            {
                var key = reader.ReadString();
                var index = reader.Read7BitEncodedInt();
                var line = reader.Read7BitEncodedInt64();
                var item = reader.Read7BitEncodedInt64();
                var position = new RecordPosition(line, item == 0 ? null : item);
                var isFirst = firstPositions.TryAdd(key, position);
                if (!isFirst)
                {
                    yield return new DuplicateKey(key, index, position, firstPositions[key]);
                }
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var bucket in _buckets)
        {
            bucket?.Dispose();
        }
    }
}
