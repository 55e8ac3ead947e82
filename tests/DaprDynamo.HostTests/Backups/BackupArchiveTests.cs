using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Files;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Tool.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests which backups in a folder are pruned, and which one is selected. No cluster runs.</summary>
public sealed class BackupArchiveTests : IDisposable
{
    private readonly ToolRun _tool = new();
    private readonly List<string> _messages = [];
    private readonly HashSet<string> _locked = [];

    /// <summary>
    /// Each letter is the backup of one day: complete, large, degraded, empty, of another cluster, of a prefix, or consistent (s, and z if
    /// it is large). An x has a key that cannot be restored. A capital letter is a backup without a summary, as release 0.4.0 wrote it.
    /// </summary>
    [Theory]
    [InlineData("cccc", 2, "..cc")]
    [InlineData("ccddd", 2, ".c.dd")]
    [InlineData("cxxx", 2, "c.xx")]
    [InlineData("cddc", 1, "...c")]
    [InlineData("cee", 1, "c.e")]
    [InlineData("lccc", 2, "l.cc")]
    [InlineData("llc", 2, ".lc")]
    [InlineData("lecl", 1, "...l")]
    [InlineData("ddd", 1, "..d")]
    [InlineData("ccooo", 1, ".c..o")]
    [InlineData("cpp", 1, "c.p")]
    [InlineData("ssccc", 2, ".s.cc")]
    [InlineData("sccs", 1, "...s")]
    [InlineData("sl", 1, "sl")]
    [InlineData("zlsl", 1, "z.sl")]
    [InlineData("CCCc", 2, "..Cc")]
    [InlineData("CDDd", 2, "CDDd")]
    [InlineData("CDDdc", 2, "...dc")]
    [InlineData("LCcc", 2, "L.cc")]
    [InlineData("Ce", 1, "Ce")]
    [InlineData("cDd", 2, "cDd")]
    public async Task Pruning_keeps_the_newest_complete_backup_of_each_cluster(string history, int keep, string remaining)
    {
        var paths = new List<string>();
        foreach (var (day, kind) in history.Index())
        {
            paths.Add(await AddAsync(day, kind, keep));
        }

        Assert.Equal(remaining, string.Concat(history.Select((kind, day) => File.Exists(paths[day]) ? kind : '.')));
        Assert.Equal(remaining.Count(kind => kind != '.') + remaining.Count(char.IsLower), Directory.GetFiles(_tool.Folder).Length);
    }

    [Fact]
    public async Task Backup_that_cannot_be_deleted_is_a_warning_and_holds_up_no_other()
    {
        string[] older = [await AddAsync(day: 0, 'c', keep: 9), await AddAsync(day: 1, 'c', keep: 9), await AddAsync(day: 2, 'c', keep: 9)];
        _locked.Add(Path.GetFileName(older[1]));

        var added = await AddAsync(day: 3, 'c', keep: 1);

        Assert.Equal([older[1], added], FilesWithoutSummaries());
        Assert.Contains(older[1], Assert.Single(_messages), StringComparison.Ordinal);
        _locked.Clear();
        await AddAsync(day: 4, 'c', keep: 1);
        Assert.Equal(2, Directory.GetFiles(_tool.Folder).Length);
    }

    [Theory]
    [InlineData("ccoo", 2)]
    [InlineData("cpcpcp", 1)]
    public async Task Other_series_is_mentioned_only_while_it_gets_no_new_backups(string history, int messageCount)
    {
        var series = BackupName.Parse(Path.GetFileName(await AddAsync(day: 0, history[0], keep: 1)))!.Series;
        foreach (var (day, kind) in history.Index().Skip(1))
        {
            await AddAsync(day, kind, keep: 1);
        }

        Assert.Equal(messageCount, _messages.Count);
        Assert.All(_messages, message => Assert.Contains(series, message, StringComparison.Ordinal));
    }

    [Fact]
    public void Summary_keeps_the_name_that_release_0_5_0_gave_it()
    {
        const string Name = "20300131T030000.123Z-5f0c2a9e41d7.backup";

        Assert.Equal(
            new(BackupName.Parse(Name)!, 12, 345, BackupQuality.Consistent), BackupSummary.Parse($".{Name}_12-keys_345-bytes.consistent"));
        Assert.Null(BackupSummary.Parse($".{Name}_12-keys_345-bytes.consistent.age"));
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
            File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch);
        }

        var added = await AddAsync(day: 1, 'c', keep: 1);

        Assert.Equal(others.Append(added).Append(datedAhead).Order(), FilesWithoutSummaries());
    }

    [Fact]
    public async Task Backup_that_is_stored_incompletely_is_deleted_and_prunes_nothing()
    {
        var good = await AddAsync(day: 0, 'c', keep: 1);

        var failure = await Assert.ThrowsAsync<ArchiveException>(() => AddAsync(day: 1, 'c', keep: 1, losesEnd: true));

        Assert.Contains("was damaged when it was read back", failure.Message, StringComparison.Ordinal);
        Assert.Equal([good], FilesWithoutSummaries());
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

    [Fact]
    public async Task Pruning_spares_a_partial_file_that_its_job_has_closed_but_not_yet_renamed()
    {
        var name = BackupName.Of(new(DateTimeOffset.UnixEpoch, "", "first"));
        var closed = Path.Combine(_tool.Folder, $"{name}{ReplacementFile.PartialSuffix}");
        await File.WriteAllTextAsync(closed, "content");

        await AddAsync(day: 1, 'c', keep: 1);

        Assert.True(File.Exists(closed));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task Backup_that_is_being_verified_is_neither_pruned_nor_counted(int keep, bool isOldestKept)
    {
        var oldest = await AddAsync(day: 0, 'c', keep: 9);
        var (wasKept, later) = (false, "");

        var overtaken = await AddAsync(day: 1, 'c', keep, beforeVerification: async () =>
        {
            later = await AddAsync(day: 2, 'c', keep);
            wasKept = File.Exists(oldest);
        });

        Assert.Equal((isOldestKept, true, true), (wasKept, File.Exists(overtaken), File.Exists(later)));
    }

    [Fact]
    public async Task Job_does_not_delete_the_backup_of_one_that_began_in_the_same_millisecond()
    {
        var other = "";

        await Assert.ThrowsAsync<ArchiveException>(() => AddAsync(
            day: 0, 'c', keep: 1, beforeVerification: async () => other = await AddAsync(day: 1e-9, 'l', keep: 1)));

        Assert.True(File.Exists(other));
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

    private IEnumerable<string> FilesWithoutSummaries() =>
        Directory.GetFiles(_tool.Folder).Where(path => BackupSummary.Parse(Path.GetFileName(path)) is null).Order();

    private Task RecordAsync(string message)
    {
        _messages.Add(message);
        return Task.CompletedTask;
    }

    private async Task<string> AddAsync(double day, char letter, int keep, bool losesEnd = false, Func<Task>? beforeVerification = null)
    {
        using var store = new FolderStore(_tool.Folder);
        using var observed = new ObservedStore(store, _locked, beforeVerification ?? (() => Task.CompletedTask));
        var kind = char.ToLowerInvariant(letter);
        var origin = new BackupOrigin(DateTimeOffset.UnixEpoch.AddDays(day), kind == 'p' ? "k" : "", kind == 'o' ? "other" : "first");
        var (summary, _) = await new BackupArchive(observed, RecordAsync).AddAsync(
            async open =>
            {
                var output = await open(origin);
                await using var writer = new BackupFileWriter(output, new(origin.StartedAt, origin.Prefix, origin.ClusterId));
                foreach (var number in Enumerable.Range(1000, kind switch { 'e' => 0, 'l' or 'z' => 500, _ => 1 }))
                {
                    await writer.WriteAsync(EntryOf($"k{number}", Value("1")));
                }

                var written = await writer.CompleteAsync(kind == 'd' ? ["A node is down."] : []);
                output.SetLength(output.Length - (losesEnd ? 30 : 0));
                return written with
                {
                    ConsistentAt = kind is 's' or 'z' ? origin.StartedAt : null,
                    OversizedKeys = kind == 'x' ? [new("k1000", Line: null, "It has too many siblings.")] : [],
                };
            },
            CancellationToken.None);
        if (char.IsUpper(letter))
        {
            File.Delete(store.LocationOf(summary.ToString()));
        }
        else
        {
            using var archived = new ObservedStore(store, _locked, () => throw new NotSupportedException("It is in Glacier."));
            await new BackupPruner(archived, RecordAsync).PruneAsync(summary, keep, CancellationToken.None);
        }

        return store.LocationOf(summary.Name.ToString());
    }

    /// <summary>A store that runs a step before it opens a file, and in which locked files cannot be deleted.</summary>
    private sealed class ObservedStore(FolderStore folder, HashSet<string> locked, Func<Task> beforeOpen) : IBackupStore
    {
        public string LocationOf(string name) => folder.LocationOf(name);

        public Task<IPendingFile> CreateAsync(string name, CancellationToken cancellationToken) =>
            folder.CreateAsync(name, cancellationToken);

        public async Task<Stream> OpenAsync(string name, CancellationToken cancellationToken)
        {
            await beforeOpen();
            return await folder.OpenAsync(name, cancellationToken);
        }

        public Task<List<StoredFile>> ListAsync(string prefix, CancellationToken cancellationToken) =>
            folder.ListAsync(prefix, cancellationToken);

        public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
            locked.Contains(name) ? throw new IOException("The object is locked.") : folder.DeleteAsync(name, cancellationToken);

        public Task<List<UnfinishedFile>> ListUnfinishedAsync(CancellationToken cancellationToken) =>
            folder.ListUnfinishedAsync(cancellationToken);

        public Task DeleteUnfinishedAsync(UnfinishedFile file, CancellationToken cancellationToken) =>
            folder.DeleteUnfinishedAsync(file, cancellationToken);

        public void Dispose()
        {
        }
    }
}
