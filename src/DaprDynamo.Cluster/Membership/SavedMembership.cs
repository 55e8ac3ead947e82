using System.Text;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Membership;

/// <summary>The membership state that a node persists across restarts.</summary>
/// <param name="Members">The member records.</param>
/// <param name="MayRejoin">
/// Whether the node started with this directory after it had left or been removed, and has not rejoined yet.
/// </param>
internal sealed record SavedMembership(string ClusterId, IReadOnlyList<MemberRecord> Members, bool MayRejoin)
{
    internal const string MetadataName = "membership";

    /// <summary>The cluster's permanent settings; null if a release before 0.5.0 saved the state, and none were adopted since.</summary>
    internal PermanentSettings? Settings { get; private init; }

    /// <summary>Null if the check has ended, or a release before 0.6.0 saved the state.</summary>
    internal SeedCheck? SeedCheck { get; private init; }

    /// <summary>Reads the membership state that the node saved before it last stopped.</summary>
    /// <param name="selfId">This node's ID. The old format does not record which node saved the state, so this ID is assumed for
    /// it.</param>
    /// <returns>The state; null if none was saved.</returns>
    /// <exception cref="StoreMismatchException">Another node has saved the state.</exception>
    internal static async Task<SavedMembership?> ReadAsync(IRecordStore store, string selfId, CancellationToken cancellationToken)
    {
        var saved = await store.ReadMetadataAsync(MetadataName, cancellationToken);
        return saved is null ? null : Decode(saved, selfId);
    }

    /// <exception cref="StoreMismatchException">Another node has saved the state.</exception>
    internal static SavedMembership Decode(byte[] saved, string selfId)
    {
        using var reader = new BinaryReader(new MemoryStream(saved), Encoding.UTF8);
        var ownerId = UsesCurrentFormat(saved) ? reader.ReadString() : selfId;
        if (ownerId != selfId)
        {
            throw new StoreMismatchException(
                $"The data directory belongs to {ownerId}, but this node's ID is {selfId}. "
                + $"Set Dynamo:NodeId to {ownerId}, or use a different directory.");
        }

        var clusterId = reader.ReadString();
        var members = new List<MemberRecord>();
        for (var remaining = reader.Read7BitEncodedInt(); remaining > 0; remaining--)
        {
            members.Add(MemberRecordCodec.Decode(reader.ReadBytes(reader.Read7BitEncodedInt())));
        }

        // Each release appends its fields, which earlier releases neither read nor write.
        var mayRejoin = HasMore() && reader.ReadBoolean();
        var settings = HasMore() ? new PermanentSettings(reader.ReadString(), reader.Read7BitEncodedInt()) : null;
        var seedCheck = HasMore() ? SeedCheck.Read(reader) : null;
        return new(clusterId, members, mayRejoin) { Settings = settings, SeedCheck = seedCheck };

        bool HasMore() => reader.BaseStream.Position < saved.Length;
    }

    // Returns whether the saved bytes use the current format, which starts with two strings (owner and cluster ID). The old format starts
    // with only the cluster ID, then two integers (the record count and the first record's size), and then the record's format byte, which
    // is a control character. In the current format, that position holds the second character of the cluster ID, which never is one.
    private static bool UsesCurrentFormat(byte[] saved)
    {
        using var reader = new BinaryReader(new MemoryStream(saved), Encoding.UTF8);
        reader.ReadString();
        reader.Read7BitEncodedInt();
        reader.Read7BitEncodedInt();
        return !char.IsControl((char)reader.ReadByte());
    }

    internal static byte[] Encode(
        string selfId, string clusterId, IEnumerable<MemberRecord> members, bool mayRejoin, PermanentSettings? settings = null,
        SeedCheck? seedCheck = null)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(selfId);
        writer.Write(clusterId);
        var records = members.Select(MemberRecordCodec.Encode).ToList();
        writer.Write7BitEncodedInt(records.Count);
        foreach (var record in records)
        {
            writer.Write7BitEncodedInt(record.Length);
            writer.Write(record);
        }

        writer.Write(mayRejoin);
        if (settings is not null)
        {
            writer.Write(settings.ClusterName);
            writer.Write7BitEncodedInt(settings.Replicas);
            seedCheck?.Write(writer);
        }

        writer.Flush();
        return bytes.ToArray();
    }
}
