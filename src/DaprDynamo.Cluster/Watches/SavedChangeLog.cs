using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Watches;

/// <summary>The newest part of a change log, as it is persisted during a graceful shutdown.</summary>
/// <param name="Feeds">The last log position of each process run whose entries the log continues, oldest first, ending with this
/// run.</param>
/// <param name="ExpiriesLoggedUpToMs">The time up to which all expiries were logged, in milliseconds since 1970; 0 if it was never
/// known.</param>
/// <param name="PrecedingEntryNumber">The sequence number of the entry that precedes the first saved one.</param>
/// <param name="Entries">The newest entries.</param>
internal sealed record SavedChangeLog(
    ImmutableArray<FeedPosition> Feeds, long ExpiriesLoggedUpToMs, long PrecedingEntryNumber, ReadOnlyMemory<byte> Entries)
{
    private const byte Version = 1;

    /// <summary>Decodes the change log that a previous run saved.</summary>
    /// <returns>Null if nothing is saved, or a later release has saved it in another format.</returns>
    /// <exception cref="EndOfStreamException">The bytes are truncated.</exception>
    internal static SavedChangeLog? Decode(byte[]? bytes)
    {
        if (bytes is not [Version, ..])
        {
            return null;
        }

        using var reader = new BinaryReader(new MemoryStream(bytes) { Position = 1 });
        var count = reader.ReadByte();
        var feeds = Enumerable.Range(0, count).Select(_ => new FeedPosition(reader.ReadUInt64(), reader.ReadInt64())).ToImmutableArray();
        var expiriesUpToMs = reader.ReadInt64();
        var after = reader.ReadInt64();
        return new(feeds, expiriesUpToMs, after, bytes.AsMemory((int)reader.BaseStream.Position));
    }

    internal byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        writer.Write(checked((byte)Feeds.Length));
        foreach (var (feed, number) in Feeds)
        {
            writer.Write(feed);
            writer.Write(number);
        }

        writer.Write(ExpiriesLoggedUpToMs);
        writer.Write(PrecedingEntryNumber);
        writer.Write(Entries.Span);
        return bytes.ToArray();
    }
}
