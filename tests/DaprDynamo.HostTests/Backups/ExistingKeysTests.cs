using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests what a restore does with the keys that the cluster already has.</summary>
public sealed class ExistingKeysTests(InterruptionTests.OneNode node) : IClassFixture<InterruptionTests.OneNode>, IDisposable
{
    private readonly ToolRun _tool = new((ClusterConnectionSettings.AddressVariable, node.Address.ToString()));
    private readonly string _prefix = NewPrefix();

    [Theory]
    [InlineData("value", "--json")]
    [InlineData("value", "--fast")]
    [InlineData("value", "--dry-run")]
    [InlineData("value", "pipe")]
    [InlineData("expiry", "--json")]
    [InlineData("sibling", "--json")]
    [InlineData("new key", "--json")]
    public async Task Restore_beside_keys_of_another_state_writes_nothing(string difference, string option)
    {
        var path = await SaveAsync(Key("cart", Value("1")), Key("paid", Value("0")));
        var later = difference switch
        {
            "value" => Key("paid", Value("5")),
            "expiry" => Key("paid", Value("0", Tomorrow)),
            "sibling" => Key("paid", Value("0"), Value("5")),
            _ => Key("order", Value("1")),
        };
        await WriteAsync(later);

        var result = await (option == "pipe"
            ? _tool.PipeAsync(await File.ReadAllBytesAsync(path), ["restore", "-"])
            : _tool.RunAsync("restore", path, option));

        result.ShouldEndWith(ExitCodes.ConditionNotMet);
        Assert.All([later.Key, "--keep-existing", "--overwrite"], name => Assert.Contains(name, result.Messages, StringComparison.Ordinal));
        await AssertStateAsync(later);
    }

    [Theory]
    [InlineData("--keep-existing", "5")]
    [InlineData("--overwrite", "0")]
    public async Task Operator_chooses_to_keep_or_replace_differing_keys(string option, string paid)
    {
        var path = await SaveAsync(Key("cart", Value("1")), Key("paid", Value("0")));
        await WriteAsync(Key("paid", Value("5")));

        (await _tool.RunAsync("restore", path, option)).ShouldSucceed();

        await AssertStateAsync(Key("cart", Value("1")), Key("paid", Value(paid)));
    }

    [Fact]
    public async Task Interrupted_restore_is_repeated_without_an_option_and_has_its_moment()
    {
        Entry[] saved = [Key("a", Value("1", Tomorrow), Value("2")), Key("b", Value("1")), Key("c", Value("1"))];
        var path = await SaveAsync(saved);
        await WriteAsync(saved[0], saved[2], EntryOf(NewPrefix(), Value("1")));

        var json = (await _tool.RunAsync("restore", path, "--json")).ShouldSucceed().Json;

        await AssertStateAsync(saved);
        Assert.Equal((1, 2), (json.GetProperty("written").GetInt32(), json.GetProperty("unchanged").GetInt32()));
        Assert.NotNull(json.GetProperty("consistentAt").GetString());
    }

    [Theory]
    [InlineData("--json", 2)]
    [InlineData("--json --overwrite", 1)]
    [InlineData("--json --delete-extra --yes", 2)]
    public async Task Restore_leaves_live_locks_alone_and_says_so(string options, int reportedCount)
    {
        var path = await SaveAsync(Key("data", Value("1")), Key("locks/saved", Value("\"old\"", Tomorrow)));
        Entry[] locks = [Key("job", Value($"\"host/7/{Guid.NewGuid():N}\"", Tomorrow)), Key("locks/saved", Value("\"new\"", Tomorrow))];
        await WriteAsync(locks);

        var result = (await _tool.RunAsync(["restore", path, .. options.Split(' ')])).ShouldSucceed();

        await AssertStateAsync([Key("data", Value("1")), .. locks]);
        Assert.Equal(reportedCount, result.Json.GetProperty("locks").GetInt32());
        Assert.Contains(locks, each => result.Messages.Contains(each.Key, StringComparison.Ordinal));
    }

    public void Dispose() => _tool.Dispose();

    private Entry Key(string name, params EntryValue[] values) => EntryOf(_prefix + name, values);

    private async Task<string> SaveAsync(params Entry[] entries) =>
        (await new ChainFolder(_tool.Folder, _prefix).AddFullAsync(10, entries)).Path;

    private Task<WriteReport> WriteAsync(params Entry[] entries) =>
        new EntryWriter(node.Client, new WriteOptions()).WriteAsync(entries.ToAsyncEnumerable());

    private async Task AssertStateAsync(params Entry[] expected) =>
        Assert.Equal(expected.Select(TextOf), await ReadClusterAsync(node.Client, _prefix));
}
