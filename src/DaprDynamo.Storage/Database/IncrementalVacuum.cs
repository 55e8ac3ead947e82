using System.Globalization;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Shrinks the database file by returning free pages to the file system. Some free pages are retained for new records, because a file that
/// constantly grows and shrinks wears out the disk. Not thread-safe.
/// </summary>
internal sealed class IncrementalVacuum(StoreConnection connection, SqliteFile file)
{
    /// <summary>
    /// The fraction of the database file's pages that may be free without triggering a vacuum. The file is shrunk only while its free pages
    /// exceed both this fraction and <see cref="MaxFreePages"/> (4 MiB). With <see cref="SqliteFile.HasExcessUnusedSpace"/>, only the
    /// latter applies.
    /// </summary>
    private const double MaxFreeFraction = 0.25;
    private const long MaxFreePages = 1024;

    // On a nearly full disk, 4 MiB can be a large share of the free space, and all that the deletes have freed.
    private const long MaxFreePagesOnNearlyFullDisk = 64;
    private const long NearlyFullFreeSizeBytes = 256L * 1024 * 1024;

    // Rewriting a file with more data than this would delay the start for too long.
    private const long MaxRewrittenSizeBytes = 128L * 1024 * 1024;

    // A step releases at most 1 MiB, which blocks other writes for only a few milliseconds. It releases less if the disk is so full that
    // SQLite's write-ahead log could not hold the moved pages, and the pages that refer to them.
    private const long MaxPagesPerStep = 256;
    private const long RequiredFreeBytesPerPage = 16 * 1024;

    // For each page that it releases, SQLite searches its free list, which has one page for every thousand free pages. So the connection
    // caches the list while the file shrinks, up to 16 GiB of free space.
    private const long FreePagesPerListPage = 1000;
    private const long MaxCachedListPages = 4096;

    private readonly SqliteStatement _freePageCount = connection.Prepare("PRAGMA freelist_count");
    private readonly SqliteStatement _pageCount = connection.Prepare("PRAGMA page_count");
    private readonly long _pageSizeBytes = (long)SqliteFile.ExecuteScalar(connection, "PRAGMA page_size")!;

    /// <summary>Whether the disk is so full that all released space should be returned to the file system immediately.</summary>
    public bool IsDiskNearlyFull => file.FreeSizeBytes < NearlyFullFreeSizeBytes;

    /// <summary>Counts the file's free pages, and updates <see cref="SqliteFile.UnusedSizeBytes"/>.</summary>
    public long MeasureFreePages()
    {
        var count = _freePageCount.ReadInteger();
        file.UnusedSizeBytes = count * _pageSizeBytes;
        return count;
    }

    /// <summary>Releases one batch of free pages if there are too many. Returns false if it released none.</summary>
    /// <param name="isTimeUp">Ends the batch early, because a long list of free pages makes each page slow.</param>
    /// <exception cref="SqliteException">The disk is full or failed.</exception>
    public bool TryReleaseFreePages(Func<bool> isTimeUp)
    {
        var before = MeasureFreePages();
        var isDue = IsDiskNearlyFull
            ? before > MaxFreePagesOnNearlyFullDisk
            : before > MaxFreePages && (file.HasExcessUnusedSpace || HasTooManyFreePages(before, _pageCount.ReadInteger()));
        var canShrink = isDue && !IntegrityCheck.HasCorruptKeyIndex(connection, file);
        var listPages = 1 + (before / FreePagesPerListPage);
        SqliteFile.SetWriterCache(connection, extraSizeBytes: canShrink ? Math.Min(listPages, MaxCachedListPages) * _pageSizeBytes : 0);
        if (!canShrink)
        {
            return false;
        }

        var freeBytes = file.ReadVolumeSpace()?.FreeBytes ?? long.MaxValue;
        Release(Math.Clamp(freeBytes / RequiredFreeBytesPerPage, 1, MaxPagesPerStep), isTimeUp);

        // Report success only if the number of free pages fell. In a file from an earlier release, auto-vacuum is disabled and the
        // statement does nothing.
        var after = MeasureFreePages();
        return after < before;
    }

    /// <summary>
    /// Enables incremental vacuum for a file from an earlier release that has too many free pages. This rewrites the whole file, so nothing
    /// else may be using it.
    /// </summary>
    /// <exception cref="SqliteException">The disk has too little free space. The file is unchanged.</exception>
    public static void EnableIfNeeded(SqliteConnection connection)
    {
        long Read(string pragma) => (long)SqliteFile.ExecuteScalar(connection, pragma)!;
        var all = Read("PRAGMA page_count");
        var unused = Read("PRAGMA freelist_count");
        if (Read("PRAGMA auto_vacuum") == 0 && HasTooManyFreePages(unused, all)
            && (all - unused) * Read("PRAGMA page_size") <= MaxRewrittenSizeBytes)
        {
            SqliteFile.Run(connection, "PRAGMA auto_vacuum = INCREMENTAL; VACUUM;");
        }
    }

    private void Release(long maxPages, Func<bool> isTimeUp)
    {
        using var release =
            new SqliteStatement(connection, string.Create(CultureInfo.InvariantCulture, $"PRAGMA incremental_vacuum({maxPages})"));

        // The statement releases one page for each row.
        using var rows = release.Read();
        bool hasReleased;
        do
        {
            hasReleased = rows.Read();
        }
        while (hasReleased && !isTimeUp());
    }

    private static bool HasTooManyFreePages(long unused, long all) => unused > MaxFreePages && unused > MaxFreeFraction * all;
}
