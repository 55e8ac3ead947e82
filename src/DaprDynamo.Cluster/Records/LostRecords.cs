using System.Collections.Immutable;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>The records that were corrupt on this node, and of which no other node had a readable copy.</summary>
/// <param name="Total">How many were lost since the data directory was created.</param>
/// <param name="Unacknowledged">How many of them no operator has acknowledged.</param>
/// <param name="Keys">The keys of the latest unacknowledged ones, oldest first.</param>
public sealed record LostRecords(long Total, long Unacknowledged, ImmutableArray<Key> Keys)
{
    /// <summary>
    /// The start of the name under which a store keeps a corrupt record whose key it cannot recover. Its first character is the highest
    /// one, so that a scan in progress still reaches the record.
    /// </summary>
    public const string PlaceholderPrefix = "\U0010FFFFlost+found/";

    internal const int MaxKeys = 100;

    internal static readonly LostRecords None = new(0, 0, []);

    /// <summary>Adds a loss. A key that is already listed does not count again, because an interrupted repair is repeated.</summary>
    internal LostRecords With(Key key) =>
        Keys.Contains(key) ? this : new(Total + 1, Unacknowledged + 1, [.. Keys.TakeLast(MaxKeys - 1), key]);

    /// <summary>Returns false if a key is certainly not among the unacknowledged losses.</summary>
    internal bool MayInclude(Key key) => Unacknowledged > Keys.Length
        || Keys.Any(lost => lost == key || lost.ToString().StartsWith(PlaceholderPrefix, StringComparison.Ordinal));

    internal static LostRecords Decode(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        var total = reader.ReadInt64();
        var unacknowledged = reader.ReadInt64();
        var keyCount = reader.ReadInt32();
        return new(total, unacknowledged, [.. Enumerable.Range(0, keyCount).Select(_ => Key.FromText(reader.ReadString()))]);
    }

    internal byte[] Encode()
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(Total);
        writer.Write(Unacknowledged);
        writer.Write(Keys.Length);
        foreach (var key in Keys)
        {
            writer.Write(key.ToString());
        }

        return stream.ToArray();
    }
}
