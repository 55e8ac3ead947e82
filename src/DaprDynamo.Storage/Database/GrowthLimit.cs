using System.Globalization;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Disk;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Stops the database from growing into the last free space of its disk. Deleting and shrinking need free space too, for SQLite's
/// write-ahead log, so a database that had filled its disk completely could never recover. Not thread-safe.
/// </summary>
internal sealed class GrowthLimit(StoreConnection connection, SqliteFile file)
{
    // With more free space than this, no single transaction can reach the reserve.
    private const long AmpleFreeSizeBytes = 1L << 30;

    // A file system can reject an allocation while it still reports a little free space.
    private const int MinFreePages = 64;

    private readonly SqliteStatement _pageCount = connection.Prepare("PRAGMA page_count");
    private readonly long _pageSizeBytes = (long)SqliteFile.ExecuteScalar(connection, "PRAGMA page_size")!;
    private long _maxSizeBytes = file.MaxSizeBytes;
    private bool _hasAmpleSpace;

    /// <summary>Whether the disk's free space limits this transaction.</summary>
    public bool IsSpaceShort => _maxSizeBytes < file.MaxSizeBytes;

    /// <summary>Makes the writes that follow fail with "disk full" if they would enlarge the file into the reserve.</summary>
    public void ProtectReserve(SpaceUse use)
    {
        if (_hasAmpleSpace || file.ReadVolumeSpace() is not { FreeBytes: < AmpleFreeSizeBytes } volume)
        {
            _hasAmpleSpace = true;
            return;
        }

        var reserveBytes = SpaceReserve.FreeBytesRequiredAfter(use, volume.TotalBytes);
        Set(MaxSizeBytesOf(file, volume.FreeBytes, reserveBytes));
    }

    /// <summary>
    /// Allocates the disk space for the transaction's new pages; call it before the commit. SQLite would do so only at the next checkpoint.
    /// Its log could have taken that space by then, and only a checkpoint frees the log, so no write would ever succeed again.
    /// </summary>
    /// <exception cref="SqliteException">The disk is full.</exception>
    public void AllocateNewPages()
    {
        var pageCount = _pageCount.ReadInteger();
        var sizeBytes = pageCount * _pageSizeBytes;
        if (sizeBytes <= file.DatabaseSizeBytes || file.ReadVolumeSpace() is not { FreeBytes: < AmpleFreeSizeBytes })
        {
            return;
        }

        // A failure with space left is not the commit's: some file systems cannot allocate in advance.
        var isAllocated = SqliteFileSpace.TryAllocate(connection.Handle!, pageCount, (int)_pageSizeBytes);
        if (!isAllocated && file.DatabaseSizeBytes + file.ReadVolumeSpace()?.FreeBytes < sizeBytes + (MinFreePages * _pageSizeBytes))
        {
            throw new SqliteException("The disk has no space for the database's new pages.", raw.SQLITE_FULL);
        }
    }

    /// <summary>
    /// Returns whether the space for values is down to half the size of the reserve, which a few large writes would use up. Thread-safe.
    /// </summary>
    public static bool IsNearlyReached(SqliteFile file) => ReadSpace(file) is { AvailableBytes: 0 };

    /// <summary>Measures the data, and the space that remains until <see cref="IsNearlyReached"/>. Thread-safe.</summary>
    /// <returns>Null if the system does not report the free space.</returns>
    public static StoreSpace? ReadSpace(SqliteFile file)
    {
        if (file.ReadVolumeSpace() is not { } volume)
        {
            return null;
        }

        var reserveBytes = SpaceReserve.FreeBytesRequiredAfter(SpaceUse.Value, volume.TotalBytes);
        var usedBytes = file.DatabaseSizeBytes - file.UnusedSizeBytes;
        var availableBytes = MaxSizeBytesOf(file, volume.FreeBytes, reserveBytes) - usedBytes - (reserveBytes / 2);
        return new(Math.Max(0, usedBytes), Math.Max(0, availableBytes));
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

    /// <summary>SQLite's log counts as free space, because a write that needs that space truncates the log and runs again.</summary>
    private static long MaxSizeBytesOf(SqliteFile file, long freeBytes, long reserveBytes) =>
        Math.Min(file.MaxSizeBytes, file.DatabaseSizeBytes + file.WalSizeBytes + freeBytes - reserveBytes);

    private void Set(long maxSizeBytes)
    {
        if (maxSizeBytes != _maxSizeBytes)
        {
            Apply(connection, maxSizeBytes);
            _maxSizeBytes = maxSizeBytes;
        }
    }
}
