using System.Globalization;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Stops the database from growing into the last free space of its disk. Deleting and shrinking need free space too, for SQLite's
/// write-ahead log, so a database that had filled its disk completely could never recover. Not thread-safe.
/// </summary>
internal sealed class GrowthLimit(SqliteConnection connection, SqliteFile file)
{
    /// <summary>The disk space that writes of values leave free. It is twice what SQLite's write-ahead log normally needs.</summary>
    public const long ReserveSizeBytes = 16L * 1024 * 1024;

    private const int MinVolumeSizePerReserve = 8;

    // With more free space than this, no single transaction can reach the reserve.
    private const long AmpleFreeSizeBytes = 1L << 30;

    private long _maxSizeBytes = file.MaxSizeBytes;
    private bool _hasAmpleSpace;

    /// <summary>Makes the writes that follow fail with "disk full" if they would enlarge the file into the reserve.</summary>
    /// <param name="storesValues">
    /// Whether the writes store values. Other writes may use half of the reserve, because a delete can need a little space before it frees
    /// any.
    /// </param>
    public void ProtectReserve(bool storesValues)
    {
        if (_hasAmpleSpace || file.ReadVolumeSpace() is not { FreeBytes: < AmpleFreeSizeBytes } volume)
        {
            _hasAmpleSpace = true;
            return;
        }

        var reserveBytes = ReserveOf(volume.TotalBytes) / (storesValues ? 1 : 2);
        Set(MaxSizeBytesOf(file, volume.FreeBytes, reserveBytes));
    }

    /// <summary>
    /// Returns whether the space for values is down to half the size of the reserve, which a few large writes would use up. Thread-safe.
    /// </summary>
    public static bool IsNearlyReached(SqliteFile file)
    {
        if (file.ReadVolumeSpace() is not { } volume)
        {
            return false;
        }

        var reserveBytes = ReserveOf(volume.TotalBytes);
        var usedBytes = file.DatabaseSizeBytes - file.UnusedSizeBytes;
        return MaxSizeBytesOf(file, volume.FreeBytes, reserveBytes) - usedBytes < reserveBytes / 2;
    }

    /// <summary>Lets a new transaction use the reserve, as the flush of acknowledged writes must be able to.</summary>
    public void ReleaseReserve()
    {
        _hasAmpleSpace = false;
        Set(file.MaxSizeBytes);
    }

    /// <summary>Limits the size to which a connection may enlarge the database. One below the current size prevents all growth.</summary>
    public static void Apply(SqliteConnection connection, long maxSizeBytes)
    {
        var pageSizeBytes = (long)SqliteFile.ExecuteScalar(connection, "PRAGMA page_size")!;
        var maxPages = Math.Clamp(maxSizeBytes / pageSizeBytes, 1, uint.MaxValue - 1);
        SqliteFile.Run(connection, string.Create(CultureInfo.InvariantCulture, $"PRAGMA max_page_count = {maxPages}"));
    }

    private static long ReserveOf(long volumeSizeBytes) => Math.Min(ReserveSizeBytes, volumeSizeBytes / MinVolumeSizePerReserve);

    private static long MaxSizeBytesOf(SqliteFile file, long freeBytes, long reserveBytes)
    {
        var missingReserveBytes = Math.Max(reserveBytes - file.WalSizeBytes, 0);
        return Math.Min(file.MaxSizeBytes, file.DatabaseSizeBytes + freeBytes - missingReserveBytes);
    }

    private void Set(long maxSizeBytes)
    {
        if (maxSizeBytes != _maxSizeBytes)
        {
            Apply(connection, maxSizeBytes);
            _maxSizeBytes = maxSizeBytes;
        }
    }
}
