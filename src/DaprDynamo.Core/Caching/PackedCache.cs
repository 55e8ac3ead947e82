using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Caching;

/// <summary>
/// A size-limited map from keys to bytes, without an object for each entry. The garbage collector therefore has nothing to promote or
/// trace, however many entries there are and however often they change. General caching libraries allocate a node for each entry. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// Entries are appended to a log of arrays, and an index has their positions. While the cache is too large or has too much garbage, each
/// change advances the start of the log a little. An entry that it passes is appended again, unless the cache is too large and the entry
/// has not been read since the last time (the CLOCK algorithm).
/// </remarks>
/// <param name="maxSizeBytes">The memory limit, in bytes. Partly filled arrays may exceed it by 96 KiB.</param>
public sealed class PackedCache(long maxSizeBytes)
{
    /// <summary>The maximum size of an entry's bytes. Anything larger must be an attachment.</summary>
    public const int MaxValueSizeBytes = 4 * 1024;

    private const int SegmentSizeBytes = 32 * 1024;

    // A dictionary takes 28 bytes for each slot, and up to half of its slots are empty.
    private const int IndexEntrySizeBytes = 42;

    // The log is compacted when it has one byte of garbage for this many bytes of entries.
    private const int LiveBytesPerGarbageByte = 4;

    // The bytes that one change may move, as a multiple of its own size. That outpaces the garbage, and keeps each change short.
    private const int MaxMovedBytesPerChangedByte = 2 * LiveBytesPerGarbageByte;

    private readonly List<byte[]> _segments = [];
    private readonly Dictionary<ulong, long> _positions = [];
    private readonly Dictionary<ulong, (object Value, long SizeBytes)> _attachments = [];
    private byte[]? _spareSegment;
    private long _start;
    private long _end;
    private long _liveSizeBytes;
    private long _attachmentsSizeBytes;

    /// <summary>The memory that the entries and their garbage use, in bytes.</summary>
    public long SizeBytes => _end - _start + ((long)_positions.Count * IndexEntrySizeBytes) + _attachmentsSizeBytes;

    private static int HeaderSizeBytes => Unsafe.SizeOf<Header>();

    private bool HasMuchGarbage => _end - _start - _liveSizeBytes > (_liveSizeBytes / LiveBytesPerGarbageByte) + SegmentSizeBytes;

    /// <summary>Looks up a key, and marks its entry as used.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The entry's bytes, which are valid only until the next change of the cache.</param>
    /// <param name="attachment">The entry's attachment; null if it has none.</param>
    /// <returns>False if the key has no entry.</returns>
    public bool TryGet(Key key, out ReadOnlySpan<byte> value, out object? attachment)
    {
        var entry = Find(key);
        if (entry.IsEmpty)
        {
            value = default;
            attachment = null;
            return false;
        }

        ref var header = ref HeaderOf(entry);
        header.WasUsed = true;
        value = entry.Slice(HeaderSizeBytes + header.KeySizeBytes, header.ValueSizeBytes);
        attachment = header.HasAttachment ? _attachments[header.Hash].Value : null;
        return true;
    }

    /// <summary>Adds or replaces an entry, which may evict others.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">At most <see cref="MaxValueSizeBytes"/> bytes, which must not be those of an entry.</param>
    /// <param name="attachment">An object that is too large to be copied, and its size in bytes; null for none.</param>
    /// <returns>False if the entry would take more than half of the cache. The key then has none.</returns>
    public bool TrySet(Key key, ReadOnlySpan<byte> value, (object Value, long SizeBytes)? attachment = null)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value.Length, MaxValueSizeBytes, nameof(value));
        var header = new Header(key.RingPosition, (ushort)key.Utf8.Length, (ushort)value.Length, attachment is not null);
        var sizeBytes = header.EntrySizeBytes + IndexEntrySizeBytes + (attachment?.SizeBytes ?? 0);

        // This also drops another key with the same hash.
        Drop(header.Hash);
        if (sizeBytes > maxSizeBytes / 2)
        {
            return false;
        }

        var entry = Append(header);
        key.Utf8.Span.CopyTo(entry[HeaderSizeBytes..]);
        value.CopyTo(entry[^value.Length..]);
        _liveSizeBytes += entry.Length;
        if (attachment is { } attached)
        {
            _attachments.Add(header.Hash, attached);
            _attachmentsSizeBytes += attached.SizeBytes;
        }

        Reclaim(changedSizeBytes: entry.Length);
        return true;
    }

    /// <summary>Removes a key's entry, if it has one.</summary>
    public void Remove(Key key)
    {
        if (Find(key) is { Length: > 0 and var sizeBytes })
        {
            Drop(key.RingPosition);
            Reclaim(sizeBytes);
        }
    }

    private static ref Header HeaderOf(Span<byte> entry) => ref MemoryMarshal.AsRef<Header>(entry);

    private static int SpaceAfter(long position) => SegmentSizeBytes - (int)(position % SegmentSizeBytes);

    /// <returns>The key's entry; empty if it has none.</returns>
    private Span<byte> Find(Key key)
    {
        if (!_positions.TryGetValue(key.RingPosition, out var position))
        {
            return [];
        }

        var entry = SegmentFrom(position);
        var header = HeaderOf(entry);
        return entry.Slice(HeaderSizeBytes, header.KeySizeBytes).SequenceEqual(key.Utf8.Span) ? entry[..header.EntrySizeBytes] : [];
    }

    private Span<byte> SegmentFrom(long position) =>
        _segments[(int)((position / SegmentSizeBytes) - (_start / SegmentSizeBytes))].AsSpan((int)(position % SegmentSizeBytes));

    /// <returns>The new entry, of which only the header is written.</returns>
    private Span<byte> Append(Header header)
    {
        if (header.EntrySizeBytes > SpaceAfter(_end))
        {
            // Zeros mark the rest of a segment as unused.
            SegmentFrom(_end).Clear();
            _end += SpaceAfter(_end);
        }

        if (SpaceAfter(_end) == SegmentSizeBytes)
        {
            _segments.Add(_spareSegment ?? new byte[SegmentSizeBytes]);
            _spareSegment = null;
        }

        var entry = SegmentFrom(_end)[..header.EntrySizeBytes];
        HeaderOf(entry) = header;
        _positions[header.Hash] = _end;
        _end += entry.Length;
        return entry;
    }

    private void Drop(ulong hash)
    {
        if (!_positions.Remove(hash, out var position))
        {
            return;
        }

        ref var header = ref HeaderOf(SegmentFrom(position));
        header.IsGarbage = true;
        _liveSizeBytes -= header.EntrySizeBytes;
        if (header.HasAttachment && _attachments.Remove(hash, out var attachment))
        {
            _attachmentsSizeBytes -= attachment.SizeBytes;
        }
    }

    private void Reclaim(int changedSizeBytes)
    {
        var movableSizeBytes = MaxMovedBytesPerChangedByte * changedSizeBytes;
        while (SizeBytes > maxSizeBytes || (HasMuchGarbage && movableSizeBytes > 0))
        {
            movableSizeBytes -= PassOldest(mayMove: movableSizeBytes > 0);
        }
    }

    /// <summary>Advances the start of the log past one entry, or past the unused end of a segment.</summary>
    /// <returns>The number of bytes that were appended again.</returns>
    private int PassOldest(bool mayMove)
    {
        var rest = SegmentFrom(_start);
        var header = rest.Length < HeaderSizeBytes ? default : HeaderOf(rest);
        var isLive = header is { KeySizeBytes: > 0, IsGarbage: false };
        var isTooLarge = SizeBytes > maxSizeBytes;
        var isMoved = isLive && mayMove && (header.WasUsed || !isTooLarge);
        if (isMoved)
        {
            var moved = Append(header with { WasUsed = header.WasUsed && !isTooLarge });
            rest[HeaderSizeBytes..moved.Length].CopyTo(moved[HeaderSizeBytes..]);
        }
        else if (isLive)
        {
            Drop(header.Hash);
        }

        _start += header.KeySizeBytes > 0 ? header.EntrySizeBytes : rest.Length;
        if (SpaceAfter(_start) == SegmentSizeBytes)
        {
            _spareSegment = _segments[0];
            _segments.RemoveAt(0);
        }

        return isMoved ? header.EntrySizeBytes : 0;
    }

    /// <summary>The start of an entry. The key and the value follow it. A key is never empty.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private record struct Header(ulong Hash, ushort KeySizeBytes, ushort ValueSizeBytes, bool HasAttachment)
    {
        internal bool WasUsed { get; set; }

        internal bool IsGarbage { get; set; }

        internal readonly int EntrySizeBytes => HeaderSizeBytes + KeySizeBytes + ValueSizeBytes;
    }
}
