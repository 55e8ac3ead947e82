using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>Selects the keys that <see cref="IRecordStore.ScanKeysAsync"/> returns.</summary>
/// <param name="Partitions">The partitions whose keys to return, each 0 to Q - 1 and named once.</param>
/// <param name="Range">The keys and their order.</param>
/// <param name="Limit">The maximum number of keys to return, 1 or more.</param>
public sealed record KeyScanQuery(ImmutableArray<int> Partitions, ScanRange Range, int Limit)
{
    /// <summary>
    /// The maximum number of keys to scan, 1 or more, which bounds the duration of the call. Skipped keys count too: those of other
    /// partitions, expired ones, and deleted ones that the store has not yet removed from its index.
    /// </summary>
    public int MaxScannedKeys { get; init; } = int.MaxValue;

    /// <summary>Keys whose values have all expired by this time, in Unix milliseconds, are skipped; 0 skips none.</summary>
    public long ExpiredUpToMs { get; init; }

    /// <summary>Lets the store leave out the keys that an index rules out. The caller must still evaluate it on the others.</summary>
    public ValueFilter? Filter { get; init; }

    /// <summary>Returns whether all values of a key have expired by <see cref="ExpiredUpToMs"/>.</summary>
    public bool HasExpired(ListedKey listed) => listed.ExpiresAtMs != 0 && listed.ExpiresAtMs <= ExpiredUpToMs;
}
