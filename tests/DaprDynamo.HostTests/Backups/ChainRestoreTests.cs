using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Entries;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests which moment of a folder is restored, and what happens to broken chains.</summary>
public sealed class ChainRestoreTests(TwoClusters clusters) : IClassFixture<TwoClusters>, IDisposable
{
    private readonly string _prefix = NewPrefix();
    private readonly ToolRun _tool = new((ClusterConnectionSettings.AddressVariable, clusters.First.Address.ToString()));

    private ChainFolder Folder => new(_tool.Folder, _prefix);

    /// <summary>
    /// The first chain has the moments 10, 11, 12 and 21, and a dead branch with 11.5. The second starts at 20, and has no increment yet.
    /// </summary>
    [Theory]
    [InlineData(null, 21)]
    [InlineData(10.0, 10)]
    [InlineData(11.4, 11)]
    [InlineData(11.5, 11.5)]
    [InlineData(19.5, 12)]
    [InlineData(20.5, 20)]
    public async Task Folder_restores_the_last_moment_up_to_a_time(double? until, double expected)
    {
        var first = await Folder.AppendAsync(await Folder.AddFullAsync(10, [Key("a", 10)]), 11, Key("a", 11));
        await Folder.AppendAsync(first, 11.5, Key("a", 11.5));
        await Folder.AppendAsync(await Folder.AppendAsync(first, 12, Key("a", 12)), 21, Key("a", 21));
        await Folder.AddFullAsync(20, [Key("a", 20)]);
        string[] option = until is { } minutes ? ["--until", ChainFolder.TimeOf(minutes), "--yes"] : [];

        var result = (await RestoreAsync(["--json", .. option])).ShouldSucceed();

        await AssertStateAsync(Key("a", expected));
        Assert.Equal(ChainFolder.TimeOf(expected), MomentText.Of(result.Json.GetProperty("consistentAt").GetDateTimeOffset()));
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("truncated")]
    [InlineData("foreign")]
    [InlineData("renamed")]
    public async Task Broken_link_is_named_and_only_a_salvage_restores_the_moment_before_it(string fault)
    {
        var full = await Folder.AddFullAsync(10, [Key("a", 10)]);
        var intact = await Folder.AppendAsync(full, 11, Key("a", 11));
        var broken = await Folder.AppendAsync(intact, 12, Key("a", 12));
        var last = await Folder.AppendAsync(broken, 13, Key("b", 13));
        var content = await File.ReadAllBytesAsync(broken.Path);
        File.Delete(broken.Path);
        await (fault switch
        {
            "truncated" => File.WriteAllBytesAsync(broken.Path, content[..^20]),
            "foreign" => Folder.AppendAsync(intact with { Info = intact.Info with { Checksum = "00" } }, 12, Key("a", 99)),
            "renamed" => File.WriteAllBytesAsync(broken.Path, await File.ReadAllBytesAsync(last.Path)),
            _ => Task.CompletedTask,
        });

        var refused = (await RestoreAsync()).ShouldEndWith(ExitCodes.Failed);
        var verified = (await _tool.RunAsync("verify", _tool.Folder, "--json")).ShouldEndWith(ExitCodes.Failed);

        Assert.Contains($"'{broken.Path}'", refused.Messages, StringComparison.Ordinal);
        Assert.Equal(
            [full.Info.ConsistentAt, intact.Info.ConsistentAt],
            verified.Json.GetProperty("moments").EnumerateArray().Select(static moment => (DateTimeOffset?)moment.GetDateTimeOffset()));
        await AssertStateAsync();
        (await RestoreAsync("--salvage")).ShouldEndWith(ExitCodes.Failed);
        await AssertStateAsync(Key("a", 11));
    }

    [Theory]
    [InlineData(12)]
    [InlineData(12.5)]
    [InlineData(13.5)]
    public async Task Until_does_not_skip_missing_moments(double until)
    {
        var intact = await Folder.AppendAsync(await Folder.AddFullAsync(10, [Key("a", 10)]), 11, Key("a", 11));
        var first = await Folder.AppendAsync(intact, 12, Key("a", 12));
        var second = await Folder.AppendAsync(first, 13, Key("a", 13));
        await Folder.AppendAsync(second, 14, Key("a", 14));
        File.Delete(first.Path);
        File.Delete(second.Path);

        var refused = (await RestoreAsync("--until", ChainFolder.TimeOf(until))).ShouldEndWith(ExitCodes.Failed);

        Assert.Contains($"'{second.Path}'", refused.Messages, StringComparison.Ordinal);
        await AssertStateAsync();
        (await RestoreAsync("--until", intact.Moment)).ShouldSucceed();
        await AssertStateAsync(Key("a", 11));
    }

    [Theory]
    [InlineData("--json --keep-existing", false)]
    [InlineData("--json --overwrite", false)]
    [InlineData("--json --delete-extra --yes", true)]
    public async Task Repeated_restore_reports_a_moment_only_if_the_cluster_has_it(string options, bool hasMoment)
    {
        var full = await Folder.AddFullAsync(10, [Key("a", 10), Key("b", 10), Key("c", 10)]);
        (await RestoreAsync()).ShouldSucceed();
        await Folder.AppendAsync(full, 11, Key("a", 11), Deleted("b"));

        var repeated = (await RestoreAsync(options.Split(' '))).ShouldSucceed();

        Assert.Equal(hasMoment, repeated.Json.GetProperty("consistentAt").GetString() is not null);
    }

    [Fact]
    public async Task Deleted_key_does_not_count_as_too_large_to_restore()
    {
        var increment = await Folder.AppendAsync(await Folder.AddFullAsync(10, [Key("a", 10)]), 11, Deleted("a"));

        Assert.Empty(increment.Info.OversizedKeys);
    }

    [Fact]
    public async Task Chain_without_its_full_backup_restores_nothing()
    {
        await Folder.AddFullAsync(5, [Key("a", 5)]);
        var full = await Folder.AddFullAsync(10, [Key("a", 10)]);
        await Folder.AppendAsync(full, 11, Key("a", 11));
        File.Delete(full.Path);

        Assert.Contains(full.Path, (await RestoreAsync("--salvage")).ShouldEndWith(ExitCodes.Failed).Messages, StringComparison.Ordinal);
        await AssertStateAsync();
    }

    [Fact]
    public async Task Since_changes_only_later_keys_and_deletes_those_that_have_expired()
    {
        var full = await Folder.AddFullAsync(10, [Key("deleted", 1), Key("expired", 1), Key("kept", 1), Key("siblings", 1)]);
        var restored = await Folder.AppendAsync(full, 11, Key("early", 1));
        (await RestoreAsync()).ShouldSucceed();
        await clusters.FirstClient.OverwriteAsync($"{_prefix}early", 5);
        var siblings = EntryOf($"{_prefix}siblings", Value("2", Tomorrow), Value("3"));
        var expired = EntryOf($"{_prefix}expired", Value("2", DateTimeOffset.UtcNow.AddHours(-1)));
        var middle = await Folder.AppendAsync(restored, 12, Deleted("deleted"), expired, Key("new", 2), Key("short", 2));
        var last = await Folder.AppendAsync(middle, 13, Deleted("short"), siblings);

        (await RestoreAsync("--since", restored.Moment)).ShouldEndWith(ExitCodes.BadArguments);
        var predicted = (await RestoreAsync("--since", restored.Moment, "--dry-run", "--json")).ShouldSucceed();
        var applied = (await RestoreAsync("--since", restored.Moment, "--yes", "--json")).ShouldSucceed();
        var repeated = (await RestoreAsync("--since", last.Moment, "--yes")).ShouldSucceed();

        await AssertStateAsync(Key("early", 5), Key("kept", 1), Key("new", 2), siblings);
        Assert.All([predicted.Json, applied.Json], static json =>
            Assert.Equal((2, 2), (json.GetProperty("written").GetInt32(), json.GetProperty("deleted").GetInt32())));
        Assert.Contains(last.Moment, repeated.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--until", 9.5)]
    [InlineData("--since", 9)]
    [InlineData("--since", 10.5)]
    [InlineData("--since", 12)]
    public async Task Moment_that_is_not_saved_is_rejected_with_the_available_ones(string option, double minutes)
    {
        var full = await Folder.AddFullAsync(10, [Key("a", 10)]);
        var last = await Folder.AppendAsync(full, 11, Key("a", 11));

        var result = (await RestoreAsync(option, ChainFolder.TimeOf(minutes), "--dry-run")).ShouldEndWith(ExitCodes.BadArguments);

        Assert.All([full.Moment, last.Moment], moment => Assert.Contains(moment, result.Messages, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Moment_with_under_half_of_the_keys_must_be_chosen()
    {
        var full = await Folder.AddFullAsync(10, [Key("a", 1), Key("b", 1), Key("c", 1)]);
        var last = await Folder.AppendAsync(full, 11, Deleted("a"), Deleted("b"));

        (await RestoreAsync()).ShouldEndWith(ExitCodes.BadArguments);
        await AssertStateAsync();
        (await RestoreAsync("--until", last.Moment)).ShouldSucceed();
        await AssertStateAsync(Key("c", 1));
    }

    [Fact]
    public async Task Chain_of_a_lost_cluster_is_selected_by_its_last_file_or_by_time()
    {
        var full = await Folder.AddFullAsync(10, [Key("a", 10)]);
        var last = await Folder.AppendAsync(full, 11, Key("a", 11));
        await Folder.AddFullAsync(20, [], clusterId: "replacement");

        Assert.Contains(last.Path, (await RestoreAsync()).ShouldEndWith(ExitCodes.BadArguments).Messages, StringComparison.Ordinal);
        (await _tool.RunAsync("restore", full.Path)).ShouldSucceed();
        await AssertStateAsync(Key("a", 10));
        (await _tool.RunAsync("restore", last.Path, "--overwrite")).ShouldSucceed();
        await AssertStateAsync(Key("a", 11));
        (await RestoreAsync("--until", ChainFolder.TimeOf(15), "--yes")).ShouldSucceed();
    }

    [Theory]
    [InlineData(0, 2)]
    [InlineData(3, 5)]
    public async Task Pruning_deletes_whole_chains_unless_they_are_too_young(int minAgeDays, int remainingCount)
    {
        var old = await Folder.AddFullAsync(10, [Key("a", 1)]);
        await Folder.AppendAsync(await Folder.AppendAsync(old, 11, Key("a", 2)), 12, Key("a", 3));
        var added = await Folder.AddFullAsync(20, [Key("a", 3)]);
        await Folder.AppendAsync(added, 21, Key("a", 4));
        using var store = new FolderStore(_tool.Folder);
        var pruner = new BackupPruner(store, static _ => Task.CompletedTask)
        {
            DeletesChains = true,
            MinAge = TimeSpan.FromDays(minAgeDays),
        };

        await pruner.PruneAsync(StoredBackup.FindAll(await store.ListAsync(prefix: "", default))[0].Summary!, keep: 1, default);

        Assert.Equal(remainingCount, Directory.GetFiles(_tool.Folder, "2*").Length);
        (await _tool.RunAsync("verify", _tool.Folder)).ShouldSucceed();
    }

    public void Dispose() => _tool.Dispose();

    private Entry Key(string name, double value) => EntryOf(_prefix + name, Value(FormattableString.Invariant($"{value}")));

    private Entry Deleted(string name) => EntryOf(_prefix + name);

    private Task<ToolResult> RestoreAsync(params string[] options) => _tool.RunAsync(["restore", _tool.Folder, .. options]);

    private async Task AssertStateAsync(params Entry[] expected) =>
        Assert.Equal(expected.Select(TextOf), await ReadClusterAsync(clusters.FirstClient, _prefix));
}
