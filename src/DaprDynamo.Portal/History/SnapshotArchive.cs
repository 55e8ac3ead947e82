using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.History;

/// <summary>
/// Stores snapshots without their activity, events and traces, which have their own archives. The ring is large and rarely changes, so it
/// is a separate entry that snapshots refer to by its hash. Saves must not overlap.
/// </summary>
internal sealed class SnapshotArchive(HistoryDatabase database)
{
    // A snapshot is stored in every minute even if nothing changes. After a longer gap, the state is therefore unknown.
    private static readonly TimeSpan MaxValidity = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan StatisticsInterval = TimeSpan.FromSeconds(5);

    // Snapshots in which only statistics have changed are deleted before those that record a change of the cluster.
    private const int StatisticsRank = 1000;

    // It refers to no ring, so it is read as no snapshot.
    private static readonly byte[] EndOfRun = HistoryJson.Encode(new StoredSnapshot(PortalSnapshot.Empty, RingHash: 0));

    private readonly DecodedEntryCache<RingResponse> _rings = new(maxEncodedBytes: 64 * 1024);
    private (PortalSnapshot Snapshot, DateTimeOffset At) _last = (PortalSnapshot.Empty, default);
    private (RingResponse? Ring, byte[] Body, long Hash) _encodedRing = (null, [], 0);
    private int _changesInMinute;

    /// <summary>
    /// Stores an empty snapshot after the previous run's last one, which would otherwise stand for the time in which the portal was not
    /// running. That run cannot do so itself, because it may be killed. Call it before the first save.
    /// </summary>
    /// <returns>False if the write has failed.</returns>
    internal Task<bool> EndPreviousRunAsync(DateTimeOffset now) => database.WriteAsync(table =>
    {
        if (table.Read(EntryKind.Snapshot, DateTimeOffset.MinValue, now, limit: 1) is [var last] && !last.Body.SequenceEqual(EndOfRun))
        {
            table.Put(new NewEntry(EntryKind.Snapshot, last.At.AddTicks(1), EndOfRun), now);
        }
    });

    /// <summary>Stores a snapshot, unless it adds too little to the previous one.</summary>
    /// <param name="isFinal">Whether the portal is stopping. The snapshot then shows until when it ran.</param>
    internal async Task SaveAsync(PortalSnapshot snapshot, DateTimeOffset at, bool isFinal)
    {
        if (snapshot.Cluster.Ring is not { } ring || (isFinal ? 0 : RankOf(snapshot, at)) is not { } rank)
        {
            return;
        }

        if (!ReferenceEquals(ring, _encodedRing.Ring))
        {
            var ringBody = HistoryJson.Encode(ring);
            _encodedRing = (ring, ringBody, HistoryJson.Hash(ringBody));
        }

        var body = HistoryJson.Encode(new StoredSnapshot(snapshot, _encodedRing.Hash));
        var isWritten = await database.WriteAsync(table =>
        {
            var storedRing = table.FindByIdentity(_encodedRing.Hash);
            if (storedRing is null || at - storedRing.At >= EntryQuota.RingRenewalInterval)
            {
                table.Put(new NewEntry(EntryKind.Ring, at, _encodedRing.Body) { Identities = [_encodedRing.Hash] }, at);
            }

            table.Put(new NewEntry(EntryKind.Snapshot, at, body) { Rank = rank }, at);
        });
        if (isWritten)
        {
            _last = (snapshot, at);
            _changesInMinute = rank == StatisticsRank ? _changesInMinute : rank;
        }
    }

    /// <summary>Returns the snapshot that was current at a time; null if the portal recorded none shortly before.</summary>
    internal async Task<PortalSnapshot?> ReadAsync(DateTimeOffset at, CancellationToken cancellationToken)
    {
        var range = TimeRange.EndingAt(at, MaxValidity);
        var entries = await database.ReadAsync(table => table.Read(EntryKind.Snapshot, range.From, range.To, limit: 1), cancellationToken);
        if (entries is not [var entry] || HistoryJson.Decode<StoredSnapshot>(entry.Body) is not { } stored)
        {
            return null;
        }

        var ringEntry = await database.ReadAsync(table => table.FindByIdentity(stored.RingHash), cancellationToken);
        var ring = ringEntry is null ? null : _rings.Decode(ringEntry);
        return ring is null ? null : stored.Snapshot with { Cluster = stored.Snapshot.Cluster with { Ring = ring } };
    }

    /// <summary>Returns the snapshot's <see cref="NewEntry.Rank"/>; null if it need not be stored.</summary>
    private int? RankOf(PortalSnapshot snapshot, DateTimeOffset at)
    {
        var (last, lastAt) = _last;
        if (at.UtcTicks / TimeSpan.TicksPerMinute != lastAt.UtcTicks / TimeSpan.TicksPerMinute)
        {
            return 0;
        }

        if (!LiveCluster.DifferOnlyInStats(last.Cluster, snapshot.Cluster) || last.Health?.Level != snapshot.Health?.Level)
        {
            return _changesInMinute + 1;
        }

        return !ReferenceEquals(last, snapshot) && at - lastAt >= StatisticsInterval ? StatisticsRank : null;
    }

    internal sealed record StoredSnapshot(PortalSnapshot Snapshot, long RingHash);
}
