namespace DaprDynamo.Storage.Database;

/// <summary>
/// Proves from memory that a table has no row with a given hash. Every create looks up an absent key, and every idempotent write an absent
/// receipt; without the filter, each lookup would cost a query and two thread switches. The filter covers only the database, so a caller
/// must check the memtables first. Thread-safe.
/// <para>
/// The filter is built by a scan of the table, once enough lookups have found nothing to outweigh that scan. Until then, every row may
/// exist. The same rule triggers a rebuild when growth or deleted rows have made false positives frequent.
/// </para>
/// </summary>
/// <param name="maxSizeBytes">The memory limit of one build.</param>
internal sealed class RowFilter(long maxSizeBytes)
{
    /// <summary>The minimum number of futile lookups between two builds.</summary>
    public const int MinFutileLookupsPerBuild = 1000;

    // A futile lookup costs more than scanning this many rows.
    private const int ScannedRowsPerFutileLookup = 8;

    // This capacity takes 0.3 MiB.
    private const long MinCapacity = 256 * 1024;

    private volatile BloomFilter? _current;
    private volatile BloomFilter? _beingBuilt;
    private long _futileLookupCount;
    private long _addedCount;
    private long _scannedCount;

    /// <summary>Whether lookups have wasted more time since the last build than a new build would take.</summary>
    public bool IsBuildDue =>
        Interlocked.Read(ref _futileLookupCount) >= Math.Max(MinFutileLookupsPerBuild, _scannedCount / ScannedRowsPerFutileLookup);

    /// <summary>Sets the table's estimated size, which determines when the first build pays off and how large its filter is.</summary>
    public void EstimateRowCount(long count) => _scannedCount = count;

    /// <summary>Returns false only if the table has no row with this hash.</summary>
    public bool MayContain(ulong hash) => _current?.MayContain(hash) ?? true;

    /// <summary>Counts a lookup that the filter allowed, but that found no row.</summary>
    public void CountFutileLookup() => Interlocked.Increment(ref _futileLookupCount);

    /// <summary>Adds the hash of a row. The database writer must call this before it commits the row.</summary>
    public void Add(ulong hash)
    {
        // Update the new filter first. In the opposite order, it could become the current one between the two steps, and miss the hash.
        _beingBuilt?.Add(hash);
        var isNew = _current?.Add(hash) ?? false;
        Interlocked.Add(ref _addedCount, isNew ? 1 : 0);
    }

    /// <summary>
    /// Starts a build. Call it on the database writer's thread, and scan the table only after that transaction has committed. Every row is
    /// then either visible to the scan or added by the writer.
    /// </summary>
    /// <returns>The new filter, to which the caller adds the scanned rows.</returns>
    public BloomFilter BeginBuild()
    {
        // Leave space for as many rows again. Count only a limited number of added rows, because they may have replaced deleted ones.
        var estimatedRows = _scannedCount + Math.Min(Interlocked.Read(ref _addedCount), Math.Max(_scannedCount, MinCapacity));
        var filter = new BloomFilter(Math.Min(Math.Max(2 * estimatedRows, MinCapacity), BloomFilter.CapacityOf(maxSizeBytes)));
        _beingBuilt = filter;
        return filter;
    }

    /// <summary>Replaces the current filter with the new one.</summary>
    /// <param name="scannedCount">The number of rows that the scan found.</param>
    public void CompleteBuild(long scannedCount)
    {
        _current = _beingBuilt;
        _scannedCount = scannedCount;
        Interlocked.Exchange(ref _addedCount, 0);
        EndBuild();
    }

    /// <summary>Discards the filter after a failed build, or when the store closes. All lookups then go to the database.</summary>
    public void Discard()
    {
        _current = null;
        EndBuild();
    }

    private void EndBuild()
    {
        _beingBuilt = null;
        Interlocked.Exchange(ref _futileLookupCount, 0);
    }
}
