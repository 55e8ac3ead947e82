using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Storage.Database;

/// <summary>The purpose for which a change needs space. A store that fills up rejects the last kind first.</summary>
internal enum SpaceUse
{
    /// <summary>The data that a delete stores before it frees any space: promises, intents, decisions, tombstones and receipts.</summary>
    Deletion,

    /// <summary>The first register of a key without a record. Each rejected write of a new key leaves one behind.</summary>
    NewRegister,

    /// <summary>A new value.</summary>
    Value,
}

/// <summary>Decides how far a change may use the last space of a store, so that a user can delete keys from a full one.</summary>
internal static class SpaceReserve
{
    /// <summary>The largest reserve. A quarter of it holds SQLite's write-ahead log between two checkpoints.</summary>
    public const long MaxSizeBytes = 16L * 1024 * 1024;

    private const int MinCapacityPerReserve = 8;

    /// <summary>Returns the space that a change must leave free. Even a delete leaves some, because writing needs a log.</summary>
    public static long FreeBytesRequiredAfter(SpaceUse use, long capacityBytes)
    {
        var reserveBytes = Math.Min(MaxSizeBytes, capacityBytes / MinCapacityPerReserve);
        return use switch
        {
            SpaceUse.Value => reserveBytes,
            SpaceUse.NewRegister => reserveBytes * 3 / 4,
            _ => reserveBytes / 4,
        };
    }

    public static SpaceUse UseOf(StoredRecord? record) => record is { HasValueBytes: true } ? SpaceUse.Value : SpaceUse.Deletion;

    public static SpaceUse UseOf(StoredKey before, StoredKey after)
    {
        // Let this change use the reserve for deletes, because reads and deletes of the key wait until its
        // accepted proposal is repeated or committed.
        if (before.Register?.MayHaveProposal == true && ValuesSizeBytesOf(after) <= ValuesSizeBytesOf(before))
        {
            return SpaceUse.Deletion;
        }

        var storesValue = !ReferenceEquals(before.Record, after.Record) && UseOf(after.Record) == SpaceUse.Value;

        // The acceptor rejects new proposals of values in a full store. A small one that still arrives completes an earlier write.
        var proposesValue =
            !ReferenceEquals(before.Register, after.Register) && after.Register?.ValuesSizeBytes > LargeValueTable.MaxInlineSizeBytes;
        if (storesValue || proposesValue)
        {
            return SpaceUse.Value;
        }

        return (before.Register, after.Record, after.Register) is (null, null, not null) ? SpaceUse.NewRegister : SpaceUse.Deletion;
    }

    private static long ValuesSizeBytesOf(StoredKey stored) =>
        (stored.Record?.Versions.ValuesSizeBytes ?? 0) + (stored.Register?.ValuesSizeBytes ?? 0);
}
