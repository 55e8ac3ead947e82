namespace DaprDynamo.Portal.History;

/// <summary>The limits of one kind of entry. Each kind has its own, so that a flood of one kind never displaces another.</summary>
/// <param name="Kind">The kind of entry.</param>
/// <param name="MaxEntries">The maximum number of entries.</param>
/// <param name="MaxSizeBytes">The maximum total size of the entries' bodies.</param>
/// <param name="MaxAge">How long an entry is kept after the portal stored it.</param>
internal sealed record EntryQuota(EntryKind Kind, int MaxEntries, long MaxSizeBytes, TimeSpan MaxAge)
{
    /// <summary>How long the five-second steps of activity are kept. Older activity is available in longer steps.</summary>
    internal static readonly TimeSpan FinestActivityMaxAge = TimeSpan.FromHours(2);

    /// <summary>How often a ring that is still in use is stored again, so that it outlives every snapshot that refers to it.</summary>
    internal static readonly TimeSpan RingRenewalInterval = TimeSpan.FromHours(1);

    private const long Mebibyte = 1024 * 1024;

    // Enough for two traces of every sampling interval of a day, and for all selected traces of the last hour.
    private const int MaxOrdinaryTraces = 25_000;

    /// <summary>The age below which entries are deleted only after older ones, so that the recent past has the most detail.</summary>
    internal TimeSpan PreferredAge { get; init; }

    /// <summary>Returns the hard limit of the database's size. It leaves space for indexes, and for entries that await a trim.</summary>
    internal static long MaxDatabaseSizeBytes(bool isOnDisk) => (isOnDisk ? 192 : 96) * Mebibyte;

    /// <summary>Returns the quotas of all kinds. A database in memory gets half as many bytes as one on disk.</summary>
    internal static IReadOnlyList<EntryQuota> ForAllKinds(TimeSpan retention, bool isOnDisk)
    {
        var unitBytes = isOnDisk ? Mebibyte : Mebibyte / 2;
        var hour = TimeSpan.FromHours(1);
        return
        [
            new(EntryKind.OrdinaryTrace, MaxOrdinaryTraces, 24 * unitBytes, retention) { PreferredAge = hour },
            new(EntryKind.FailedTrace, HistoryRetention.MaxFailedTraces, 20 * unitBytes, retention),
            new(EntryKind.RejectedTrace, HistoryRetention.MaxRejectedTraces, 4 * unitBytes, retention),
            new(EntryKind.Event, HistoryRetention.MaxEvents, 2 * unitBytes, retention),
            new(EntryKind.Snapshot, 3000, 20 * unitBytes, retention) { PreferredAge = hour },
            new(EntryKind.Ring, 1000, 4 * unitBytes, retention + RingRenewalInterval),
            new(EntryKind.Incident, 500, unitBytes, retention),
            new(EntryKind.UnknownInterval, 2000, unitBytes, retention),
            new(EntryKind.ActivityOf5Seconds, 1500, 8 * unitBytes, retention < FinestActivityMaxAge ? retention : FinestActivityMaxAge),
            new(EntryKind.ActivityOf30Seconds, 3000, 12 * unitBytes, retention),
            new(EntryKind.ActivityOf2Minutes, 750, 6 * unitBytes, retention),
            new(EntryKind.ActivityOf5Minutes, 300, 10 * unitBytes, retention),
        ];
    }
}
