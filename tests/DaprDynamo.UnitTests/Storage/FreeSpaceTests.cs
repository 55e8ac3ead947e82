using DaprDynamo.Disk;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Database;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>
/// Tests how a store measures its free disk space. This must work for a relative path, such as the default data directory, because a store
/// that cannot measure it bypasses its write-ahead log.
/// </summary>
public class FreeSpaceTests
{
    [Theory]
    [InlineData(0, true)]
    [InlineData(17, true)]
    [InlineData(32, false)]
    public async Task Store_reports_a_full_volume_without_a_failed_write(long freeMiB, bool isFull)
    {
        using var folder = new StoreFolder();
        await using var store = SqliteStoreFactory.Open(
            new() { Folder = folder.FullPath }, new(1), TimeProvider.System, NullLogger.Instance,
            readVolumeSpace: _ => (freeMiB << 20, 1L << 30));

        Assert.Equal(isFull, await store.IsFullAsync(CancellationToken.None));
        Assert.Equal(isFull ? 0 : 8, store.ReadSpace()!.AvailableBytes >> 20);
    }

    [Fact]
    public void Free_disk_space_is_measured_for_a_data_folder_with_a_relative_path()
    {
        using var folder = new StoreFolder();
        var relative = Path.GetRelativePath(Environment.CurrentDirectory, folder.FullPath);

        Assert.True(DiskSpace.FreeSizeBytes(relative) > 0);
        Assert.True(new SqliteFile(new SqliteStoreOptions { Folder = relative }).FreeSizeBytes > 0);
    }

    [Fact]
    public void Free_space_of_a_missing_folder_is_unknown()
    {
        using var folder = new StoreFolder();

        Assert.Null(DiskSpace.FreeSizeBytes(Path.Combine(folder.FullPath, "missing")));
    }
}
