using DaprDynamo.Backup.Files;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Backups;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests which files a new backup of the prefix "a/" of the cluster "one" may replace.</summary>
public sealed class PreviousBackupTests
{
    [Theory]
    [InlineData("one", "a/", false, false, null)]
    [InlineData("one", "a/b/", false, false, null)]
    [InlineData("one", "a/", true, false, null)]
    [InlineData("one", "a/", true, true, null)]
    [InlineData("one", "a/", false, true, "it is complete and the new backup is degraded")]
    [InlineData("one", "", false, false, "it has keys outside the new backup's prefix")]
    [InlineData("two", "a/", false, false, "it is of another cluster")]
    [InlineData(null, "a/", false, false, "it does not record which cluster it is of")]
    public async Task File_is_kept_unless_the_new_backup_covers_it(
        string? clusterId, string prefix, bool wasDegraded, bool isDegraded, string? reason)
    {
        using var folder = new TempFolder();
        var path = Path.Combine(folder.Path, "a.backup");
        await using (var file = File.Create(path))
        await using (var writer = new BackupFileWriter(file, new(DateTimeOffset.UnixEpoch, prefix, clusterId)))
        {
            await writer.WriteAsync(EntryOf("a/b/c", Value("1")));
            await writer.CompleteAsync(wasDegraded ? ["A node was down."] : []);
        }

        var kept = await PreviousBackup.DecideAsync(path, NewBackup(isDegraded), CancellationToken.None);

        Assert.Equal(reason is null ? null : new KeptBackup($"{path}.19700101T000000Z", reason), kept);
    }

    [Fact]
    public async Task Damaged_file_is_kept_without_replacing_another_kept_file()
    {
        using var folder = new TempFolder();
        var path = Path.Combine(folder.Path, "a.backup");
        await File.WriteAllBytesAsync(path, (await FileOfAsync([]))[..^30]);
        await File.WriteAllTextAsync($"{path}.19700101T000000Z", "kept earlier");

        var kept = await PreviousBackup.DecideAsync(path, NewBackup(isDegraded: false), CancellationToken.None);

        Assert.Equal($"{path}.19700101T000000Z-2", kept?.Path);
    }

    private static BackupInfo NewBackup(bool isDegraded) =>
        new(DateTimeOffset.UnixEpoch.AddDays(1), "a/", KeyCount: 1, isDegraded ? ["A node is down."] : []) { ClusterId = "one" };
}
