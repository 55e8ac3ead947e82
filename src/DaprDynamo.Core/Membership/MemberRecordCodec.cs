using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Membership;

/// <summary>Serializes member records, to store them on disk and to send them to peers. The caller adds a checksum.</summary>
public static class MemberRecordCodec
{
    private const byte FormatVersion = 2;

    // The format of a record that uses the fields of ZonePlans. It has its own number so that release 0.4.0 rejects it. That release would
    // otherwise drop those fields, and store and gossip the rest under the same version, from which members would compute another ring.
    private const byte ZoneFormatVersion = 3;

    // The prefix of an extra entry, in the serialized list of node IDs, that holds the newest feature that the member supports. No node ID
    // starts with this character. The feature is not a separate field, because earlier releases drop unknown fields when they store or
    // gossip a member record, but they preserve the list.
    private const char FeatureEntryPrefix = '/';

    /// <summary>Serializes a member record.</summary>
    public static byte[] Encode(MemberRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        var hasZoneFields = record is not { ConfiguredZone: null, ZoneTableNumber: 0, ZoneTable: null, ZoneTableAfterRingChange: null };
        writer.Write(hasZoneFields ? ZoneFormatVersion : FormatVersion);
        writer.Write(record.NodeId);
        writer.Write(record.Address.ToString());
        writer.Write(record.Zone);
        writer.Write((byte)record.State);
        writer.Write((byte)record.RingChangePhase);
        writer.Write(record.IsRemoved);
        writer.Write(record.Incarnation);
        writer.Write(record.Version);
        writer.Write(record.RingChangeStepCount);
        writer.Write(record.Replaces ?? "");
        writer.Write(record.ReplacedMemberIncarnation);
        Write(writer, record.Tokens);
        Write(writer, record.TokensAfterRingChange);
        writer.Write7BitEncodedInt(record.TokenSuccessors.Length);
        foreach (var transfer in record.TokenSuccessors)
        {
            writer.Write(transfer.SuccessorId);
            Write(writer, transfer.Token);
        }

        writer.Write(record.IsRemovalForced);
        var leftOut = record.NewestSupportedFeature == Feature.None
            ? record.OwnersThatMissedTransfer
            : record.OwnersThatMissedTransfer.Add(EncodeFeature(record.NewestSupportedFeature, record));
        writer.Write7BitEncodedInt(leftOut.Length);
        foreach (var nodeId in leftOut)
        {
            writer.Write(nodeId);
        }

        if (hasZoneFields)
        {
            writer.Write(record.ConfiguredZone ?? "");
            writer.Write(record.ZoneTableNumber);
            Write(writer, record.ZoneTable);
            Write(writer, record.ZoneTableAfterRingChange);
        }

        // The changes come last, because the records that releases before 0.8.0 stored end here.
        if (!record.Changes.IsEmpty)
        {
            Write(writer, record.Changes);
        }

        writer.Flush();
        return bytes.ToArray();
    }

    /// <summary>Deserializes a member record.</summary>
    /// <exception cref="InvalidDataException">The bytes are malformed, or have an unknown format.</exception>
    public static MemberRecord Decode(ReadOnlyMemory<byte> encoded)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(encoded.ToArray()), Encoding.UTF8);
            var format = reader.ReadByte();
            if (format is not (FormatVersion or ZoneFormatVersion))
            {
                throw new InvalidDataException("Unknown member record format.");
            }

            var nodeId = reader.ReadString();
            var address = new Uri(reader.ReadString());
            var zone = reader.ReadString();
            var state = (MemberState)reader.ReadByte();
            var phase = (ChangePhase)reader.ReadByte();
            var isRemoved = reader.ReadBoolean();
            var incarnation = reader.ReadUInt64();
            var version = reader.ReadUInt64();
            var steps = reader.ReadUInt64();
            var replaces = reader.ReadString();
            var replacesIncarnation = reader.ReadUInt64();
            var tokens = ReadTokens(reader);
            var nextTokens = ReadTokens(reader);
            var successors = ReadMany(reader, () => new TokenTransfer(reader.ReadString(), ReadToken(reader)));
            var isForced = reader.ReadBoolean();
            var leftOut = ReadMany(reader, reader.ReadString);
            if (!Ring.NodeId.IsValid(nodeId) || !Enum.IsDefined(state) || !Enum.IsDefined(phase))
            {
                throw new InvalidDataException("Invalid member record.");
            }

            var record = new MemberRecord(nodeId, address, zone, state, incarnation, version, tokens)
            {
                RingChangePhase = phase,
                TokensAfterRingChange = nextTokens,
                TokenSuccessors = successors,
                Replaces = replaces.Length == 0 ? null : replaces,
                ReplacedMemberIncarnation = replacesIncarnation,
                IsRemoved = isRemoved,
                IsRemovalForced = isForced,
                OwnersThatMissedTransfer = leftOut.RemoveAll(entry => entry.StartsWith(FeatureEntryPrefix)),
                RingChangeStepCount = steps,
            };
            record = format == ZoneFormatVersion ? ReadZoneFields(reader, record) : record;
            record = reader.BaseStream.Position < encoded.Length ? record with { Changes = ReadChanges(reader) } : record;
            return record with { NewestSupportedFeature = leftOut.Select(entry => DecodeFeature(entry, record)).DefaultIfEmpty().Max() };
        }
        catch (Exception failure) when (failure is IOException or UriFormatException or FormatException or DecoderFallbackException)
        {
            throw new InvalidDataException("Corrupt member record.", failure);
        }
    }

    // Encodes the newest feature that the member supports, tagged with the member record's current update count. The tag reveals a
    // downgrade: an older release does not understand this text, and copies it unchanged when it updates the record. The tag then differs
    // from the record's update count, so readers ignore the feature.
    private static string EncodeFeature(Feature feature, MemberRecord record) =>
        string.Create(CultureInfo.InvariantCulture, $"{FeatureEntryPrefix}{(int)feature}{FeatureEntryPrefix}{record.ChangeCounter}");

    private static Feature DecodeFeature(string entry, MemberRecord record)
    {
        if (entry.Split(FeatureEntryPrefix) is not ["", var text, _] || !int.TryParse(text, CultureInfo.InvariantCulture, out var number))
        {
            return Feature.None;
        }

        var feature = (Feature)number;
        var isCurrent = entry == EncodeFeature(feature, record);
        return isCurrent ? feature : Feature.None;
    }

    private static MemberRecord ReadZoneFields(BinaryReader reader, MemberRecord record)
    {
        var configuredZone = reader.ReadString();
        var number = reader.ReadUInt64();
        var table = ReadZoneTable(reader);
        var nextTable = ReadZoneTable(reader);
        return record with
        {
            ConfiguredZone = configuredZone.Length == 0 ? null : configuredZone,
            ZoneTableNumber = number,
            ZoneTable = table,
            ZoneTableAfterRingChange = nextTable,
        };
    }

    private static ImmutableArray<MembershipChange> ReadChanges(BinaryReader reader) => ReadMany(reader, () =>
    {
        var number = (ulong)reader.Read7BitEncodedInt64();
        var kind = (ChangeKind)reader.ReadByte();
        var replacedId = reader.ReadString();
        var steps = ReadMany(reader, () => new ChangeStep((ChangeStage)reader.ReadByte(), reader.Read7BitEncodedInt64()));
        return steps.IsEmpty
            ? throw new InvalidDataException("A change in the member record has no step.")
            : new MembershipChange(number, kind, steps) { ReplacedId = replacedId.Length == 0 ? null : replacedId };
    });

    private static void Write(BinaryWriter writer, ImmutableArray<MembershipChange> changes)
    {
        writer.Write7BitEncodedInt(changes.Length);
        foreach (var change in changes)
        {
            writer.Write7BitEncodedInt64((long)change.Number);
            writer.Write((byte)change.Kind);
            writer.Write(change.ReplacedId ?? "");
            writer.Write7BitEncodedInt(change.Steps.Length);
            foreach (var step in change.Steps)
            {
                writer.Write((byte)step.Stage);
                writer.Write7BitEncodedInt64(step.AtMs);
            }
        }
    }

    private static ZoneTable? ReadZoneTable(BinaryReader reader)
    {
        var number = reader.ReadUInt64();
        if (number == 0)
        {
            return null;
        }

        var zones = ReadMany(reader, () => KeyValuePair.Create(reader.ReadString(), reader.ReadString()));
        return new(number, ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal).SetItems(zones));
    }

    private static void Write(BinaryWriter writer, ZoneTable? table)
    {
        writer.Write(table?.Number ?? 0);
        if (table is null)
        {
            return;
        }

        writer.Write7BitEncodedInt(table.ZonesByNodeId.Count);
        foreach (var (nodeId, zone) in table.ZonesByNodeId)
        {
            writer.Write(nodeId);
            writer.Write(zone);
        }
    }

    private static void Write(BinaryWriter writer, ImmutableArray<Token> tokens)
    {
        writer.Write7BitEncodedInt(tokens.Length);
        foreach (var token in tokens)
        {
            Write(writer, token);
        }
    }

    private static void Write(BinaryWriter writer, Token token)
    {
        writer.Write7BitEncodedInt(token.Partition);
        writer.Write7BitEncodedInt((int)token.OwnershipVersion);
    }

    private static ImmutableArray<Token> ReadTokens(BinaryReader reader) => ReadMany(reader, () => ReadToken(reader));

    private static Token ReadToken(BinaryReader reader) => new(reader.Read7BitEncodedInt(), (uint)reader.Read7BitEncodedInt());

    private static ImmutableArray<T> ReadMany<T>(BinaryReader reader, Func<T> read)
    {
        var count = reader.Read7BitEncodedInt();
        if (count is < 0 or > PartitionSpace.MaxCount)
        {
            throw new InvalidDataException("The member record has more tokens than partitions.");
        }

        var items = ImmutableArray.CreateBuilder<T>();
        for (var i = 0; i < count; i++)
        {
            items.Add(read());
        }

        return items.ToImmutable();
    }
}
