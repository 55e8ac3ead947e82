using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests restores that undo changes in a serving cluster: <c>--overwrite</c> and <c>--delete-extra</c>.</summary>
public sealed class UndoTests(InterruptionTests.OneNode node) : IClassFixture<InterruptionTests.OneNode>, IDisposable
{
    private readonly ToolRun _tool = new((ClusterConnectionSettings.AddressVariable, node.Address.ToString()));
    private readonly string _prefix = NewPrefix();

    private string FilePath => Path.Combine(_tool.Folder, "a.backup");

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Overwrite_writes_only_the_keys_whose_values_or_expiries_differ()
    {
        await BackUpAsync(
            Key("same", Value("1", Tomorrow)), Key("same-siblings", Value("1"), Value("2", Tomorrow)), Key("value", Value("1")),
            Key("expiry", Value("1", Tomorrow)), Key("sibling-expiry", Value("1"), Value("2")), Key("duplicate", Value("1")));
        var saved = await ReadClusterAsync(node.Client, _prefix);
        await WriteAsync(
            Key("value", Value("2")), Key("expiry", Value("1")), Key("sibling-expiry", Value("1"), Value("2", Tomorrow)),
            Key("duplicate", Value("1"), Value("1")));
        var before = await ReadETagsAsync();

        var predicted = (await _tool.RunAsync("restore", FilePath, "--overwrite", "--dry-run")).ShouldSucceed();
        var restored = (await _tool.RunAsync("restore", FilePath, "--overwrite")).ShouldSucceed();

        Assert.Equal(2, before.Intersect(await ReadETagsAsync()).Count());
        Assert.Equal(saved, await ReadClusterAsync(node.Client, _prefix));
        Assert.Equal(
            "Would restore 4 keys, replacing the current values of 4. Would skip 2 keys that had not changed.", predicted.Output.TrimEnd());
        Assert.Equal("Restored 4 keys. Skipped 2 keys that had not changed.", restored.Output.TrimEnd());
    }

    [Fact]
    public async Task Overwrite_leaves_excluded_keys_alone()
    {
        await BackUpAsync(Key("jobs/1", Value("1")), Key("order", Value("1")), Key("other", Value("1")));
        await WriteAsync(Key("jobs/1", Value("2")), Key("order", Value("2")), Key("other", Value("2")));

        var restored = await _tool.RunAsync(
            "restore", FilePath, "--overwrite", "--prefix", _prefix, "--exclude", $"{_prefix}jobs/", "--exclude", $"{_prefix}other");

        restored.ShouldSucceed();
        Assert.Equal([2, 1, 2], await node.Client.ListAsync<int>(_prefix).Select(static each => each.Value.Value).ToListAsync());
    }

    /// <summary>UTF-16 orders the emoji before U+FB01, and the store's UTF-8 orders it after.</summary>
    [Fact]
    public async Task Delete_extra_asks_and_then_returns_only_the_backed_up_prefix_to_its_state()
    {
        await BackUpAsync(Key("b", Value("1")), Key("d", Value("1")), Key("ﬁ", Value("1")), Key("😀", Value("1")));
        var saved = await ReadClusterAsync(node.Client, _prefix);
        var outside = NewPrefix();
        await WriteAsync(Key("a", Value("2")), Key("b", Value("2")), Key("c", Value("2"), Value("3")), Key("😁", Value("2", Tomorrow)));
        await WriteAsync(Key("locks/job", Value("2")), EntryOf(outside, Value("2")));
        await node.Client.DeleteAsync($"{_prefix}ﬁ");
        var changed = await ReadClusterAsync(node.Client, _prefix);
        string[] restore = ["restore", FilePath, "--delete-extra", "--exclude", $"{_prefix}locks/"];

        var unconfirmed = (await _tool.RunAsync(restore)).ShouldEndWith(ExitCodes.BadArguments);
        var predicted = (await _tool.RunAsync([.. restore, "--dry-run", "--json"])).ShouldSucceed();
        _tool.IsInTerminal = true;
        (await _tool.RunAsync("n\n", restore)).ShouldEndWith(ExitCodes.Failed);
        Assert.Equal(changed, await ReadClusterAsync(node.Client, _prefix));
        var restored = (await _tool.RunAsync("y\n", restore)).ShouldSucceed();

        Assert.Contains($"Delete 3 keys with the prefix '{_prefix}'", unconfirmed.Messages, StringComparison.Ordinal);
        Assert.Equal(3, predicted.Json.GetProperty("deleted").GetInt32());
        Assert.Equal("Restored 2 keys. Skipped 2 keys that had not changed. Deleted 3 keys.", restored.Output.TrimEnd());
        Assert.True(await node.Client.DeleteAsync($"{_prefix}locks/job"));
        Assert.True(await node.Client.DeleteAsync(outside));
        Assert.Equal(saved, await ReadClusterAsync(node.Client, _prefix));
    }

    [Theory]
    [InlineData("degraded", "is degraded")]
    [InlineData("truncated", "is truncated")]
    [InlineData("unsorted", "not in order")]
    [InlineData("other prefix", "only the keys with the prefix")]
    public async Task Delete_extra_refuses_a_backup_that_cannot_tell_which_keys_are_extra(string flaw, string reason)
    {
        await BackUpAsync(Key("a", Value("1")));
        var file = flaw switch
        {
            "degraded" => await FileOfAsync([], "node-2 could not be read."),
            "truncated" => (await FileOfAsync([Key("b", Value("1"))]))[..^30],
            "unsorted" => await FileOfAsync([Key("b", Value("1")), Key("a", Value("1"))]),
            _ => await File.ReadAllBytesAsync(FilePath),
        };
        await File.WriteAllBytesAsync(FilePath, file);
        var prefix = flaw == "other prefix" ? "x" : _prefix;

        var result = await _tool.RunAsync("restore", FilePath, "--delete-extra", "--yes", "--prefix", prefix);

        Assert.Contains(reason, result.ShouldEndWith(ExitCodes.Failed).Messages, StringComparison.Ordinal);
        Assert.Single(await ReadClusterAsync(node.Client, _prefix));
    }

    [Fact]
    public async Task Fast_restore_keeps_existing_keys_and_can_be_repeated()
    {
        await BackUpAsync(Key("a", Value("1", Tomorrow)), Key("b", Value("1"), Value("2")), Key("c", Value("1")));
        await WriteAsync(Key("c", Value("2")));
        var expected = await ReadClusterAsync(node.Client, _prefix);
        await node.Client.DeleteAsync($"{_prefix}a");
        await node.Client.DeleteAsync($"{_prefix}b");

        var first = (await _tool.RunAsync("restore", FilePath, "--fast", "--keep-existing", "--json")).ShouldSucceed().Json;
        var second = (await _tool.RunAsync("restore", FilePath, "--fast", "--keep-existing", "--json")).ShouldSucceed().Json;

        Assert.Equal((2, 3), (first.GetProperty("written").GetInt32(), second.GetProperty("existing").GetInt32()));
        Assert.Equal(expected, await ReadClusterAsync(node.Client, _prefix));
    }

    [Fact]
    public async Task Delete_extra_deletes_a_key_whose_saved_value_has_expired()
    {
        await using (var file = File.Create(FilePath))
        await using (var writer = new BackupFileWriter(file, new(DateTimeOffset.UnixEpoch, _prefix, ClusterId: null)))
        {
            await writer.WriteAsync(Key("hold", Value("1", DateTimeOffset.UnixEpoch.AddDays(1))));
            await writer.CompleteAsync([]);
        }

        await WriteAsync(Key("hold", Value("2")));

        (await _tool.RunAsync("restore", FilePath, "--delete-extra", "--yes")).ShouldSucceed();

        Assert.Empty(await ReadETagsAsync());
    }

    [Theory]
    [InlineData("locks/")]
    [InlineData("orders/locks/\r")]
    public async Task Exclusion_that_protects_nothing_is_rejected(string exclusion)
    {
        await BackUpAsync(Key("a", Value("1")));

        var result = await _tool.RunAsync("restore", FilePath, "--prefix", "orders/", "--exclude", exclusion);

        Assert.Contains("--exclude", result.ShouldEndWith(ExitCodes.BadArguments).Messages, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backup_with_far_fewer_keys_keeps_the_previous_file()
    {
        await BackUpAsync(Key("a", Value("1")), Key("b", Value("1")), Key("c", Value("1")));
        await node.Client.DeleteAsync($"{_prefix}b");
        await node.Client.DeleteAsync($"{_prefix}c");

        await BackUpAsync();

        Assert.Single(Directory.GetFiles(_tool.Folder, "a.backup.*Z"));
    }

    public void Dispose() => _tool.Dispose();

    private Entry Key(string name, params EntryValue[] values) => EntryOf(_prefix + name, values);

    private Task<WriteReport> WriteAsync(params Entry[] entries) =>
        new EntryWriter(node.Client, new WriteOptions { Overwrites = true }).WriteAsync(entries.ToAsyncEnumerable());

    private async Task BackUpAsync(params Entry[] entries)
    {
        await WriteAsync(entries);
        (await _tool.RunAsync("backup", FilePath, "--prefix", _prefix)).ShouldSucceed();
    }

    private async Task<List<string>> ReadETagsAsync() =>
        await node.Client.ListAsync<object>(_prefix).Select(pair => $"{pair.Key} {pair.Value.ETag}").ToListAsync();
}
