using DaprDynamo.Backup.Files;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.LocalCluster.Backups;
using DaprDynamo.LocalCluster.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests which backups in a folder are pruned, and which one is selected. No cluster runs.</summary>
public sealed class BackupArchiveTests : IDisposable
{
    private readonly ToolRun _tool = new();

    /// <summary>Each letter is the backup of one day: complete, large, degraded, empty, of another cluster, or of a prefix.</summary>
    [Theory]
    [InlineData("cccc", 2, "..cc")]
    [InlineData("ccddd", 2, ".c.dd")]
    [InlineData("cddc", 1, "...c")]
    [InlineData("cee", 1, "c.e")]
    [InlineData("lccc", 2, "l.cc")]
    [InlineData("llc", 2, ".lc")]
    [InlineData("lecl", 1, "...l")]
    [InlineData("ddd", 1, "..d")]
    [InlineData("ccooo", 1, ".c..o")]
    [InlineData("cpp", 1, "c.p")]
    public async Task Pruning_keeps_the_newest_complete_backup_of_each_cluster(string history, int keep, string remaining)
    {
        var paths = new List<string>();
        foreach (var (day, kind) in history.Index())
        {
            paths.Add(await AddAsync(day, kind, keep));
        }

        Assert.Equal(remaining, string.Concat(history.Select((kind, day) => File.Exists(paths[day]) ? kind : '.')));
    }

    [Fact]
    public async Task Damaged_backup_does_not_count_as_the_newest_complete_one()
    {
        var intact = await AddAsync(day: 0, 'c', keep: 2);
        await File.WriteAllTextAsync(await AddAsync(day: 1, 'c', keep: 2), "damaged");

        await AddAsync(day: 2, 'd', keep: 1);

        Assert.True(File.Exists(intact));
    }

    [Fact]
    public async Task Pruning_removes_older_partial_files_but_no_foreign_file_or_the_new_one()
    {
        var datedAhead = await AddAsync(day: 9, 'c', keep: 1);
        var killed = $"{await AddAsync(day: 0, 'c', keep: 2)}{ReplacementFile.PartialSuffix}";
        string[] others = [$"{datedAhead}{ReplacementFile.PartialSuffix}", $"{datedAhead}.age", Path.Combine(_tool.Folder, "a-b.backup")];
        foreach (var path in others.Append(killed))
        {
            await File.WriteAllTextAsync(path, "content");
        }

        var added = await AddAsync(day: 1, 'c', keep: 1);

        Assert.Equal(others.Append(added).Append(datedAhead).Order(), Directory.GetFiles(_tool.Folder).Order());
    }

    [Fact]
    public async Task Backup_that_is_stored_incompletely_is_deleted_and_prunes_nothing()
    {
        var good = await AddAsync(day: 0, 'c', keep: 1);

        var failure = await Assert.ThrowsAsync<ToolException>(() => AddAsync(day: 1, 'c', keep: 1, losesEnd: true));

        Assert.Contains("was damaged when it was read back", failure.Message, StringComparison.Ordinal);
        Assert.Equal([good], Directory.GetFiles(_tool.Folder));
    }

    [Fact]
    public async Task Folder_selects_its_newest_backup_unless_it_holds_several_clusters()
    {
        await AddAsync(day: 0, 'c', keep: 9);
        var newest = await AddAsync(day: 1, 'c', keep: 9);
        var selected = (await _tool.RunAsync("verify", _tool.Folder, "--json")).ShouldSucceed();
        var replacement = await AddAsync(day: 2, 'o', keep: 9);

        var ambiguous = (await _tool.RunAsync("verify", _tool.Folder)).ShouldEndWith(ExitCodes.BadArguments);

        Assert.Equal(newest, selected.Json.GetProperty("file").GetString());
        Assert.All([newest, replacement], path => Assert.Contains(path, ambiguous.Messages, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Job_that_finishes_last_prunes_neither_a_later_backup_nor_a_running_one()
    {
        var later = await AddAsync(day: 2, 'c', keep: 1);
        using var store = new FolderStore(_tool.Folder);
        var name = BackupName.Of(new(DateTimeOffset.UnixEpoch, "", "first"));
        await using var running = await store.CreateAsync(name.ToString(), CancellationToken.None);

        await AddAsync(day: 1, 'c', keep: 1);

        await running.CommitAsync();
        Assert.True(File.Exists(later));
    }

    [Theory]
    [InlineData('l', 1, 'c', "less than half")]
    [InlineData('c', 100_000, 'c', "in the future")]
    public async Task Folder_does_not_select_a_doubtful_newest_backup(char first, int secondDay, char second, string doubt)
    {
        await AddAsync(day: 0, first, keep: 9);
        await AddAsync(secondDay, second, keep: 9);

        var stopped = (await _tool.RunAsync("verify", _tool.Folder)).ShouldEndWith(ExitCodes.BadArguments);

        Assert.Contains(doubt, stopped.Messages, StringComparison.Ordinal);
    }

    public void Dispose() => _tool.Dispose();

    private async Task<string> AddAsync(int day, char kind, int keep, bool losesEnd = false)
    {
        using var store = new FolderStore(_tool.Folder);
        var archive = new BackupArchive(store);
        var origin = new BackupOrigin(DateTimeOffset.UnixEpoch.AddDays(day), kind == 'p' ? "k" : "", kind == 'o' ? "other" : "first");
        var (name, backup) = await archive.AddAsync(
            async open =>
            {
                var output = await open(origin);
                await using var writer = new BackupFileWriter(output, origin.StartedAt, origin.Prefix, origin.ClusterId);
                foreach (var number in Enumerable.Range(1000, kind switch { 'e' => 0, 'l' => 500, _ => 1 }))
                {
                    await writer.WriteAsync(EntryOf($"k{number}", Value("1")));
                }

                var written = await writer.CompleteAsync(kind == 'd' ? ["A node is down."] : []);
                output.SetLength(output.Length - (losesEnd ? 30 : 0));
                return written;
            },
            CancellationToken.None);
        await archive.PruneAsync(name, backup, keep, CancellationToken.None);
        return store.LocationOf(name.ToString());
    }
}
