using DaprDynamo.Backup;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests that a restore changes only the intended cluster and keys, to the intended moment.</summary>
public sealed class RestoreTargetTests(InterruptionTests.OneNode node) : IClassFixture<InterruptionTests.OneNode>, IDisposable
{
    private readonly ToolRun _tool = new((ClusterConnectionSettings.AddressVariable, node.Address.ToString()));
    private readonly string _prefix = NewPrefix();

    private ChainFolder Folder => new(_tool.Folder, _prefix);

    [Theory]
    [InlineData("--yes")]
    [InlineData("--dry-run")]
    public async Task Since_is_rejected_by_the_cluster_that_the_chain_follows(string option)
    {
        var page = await node.Client.ListPageAsync<RawJson>(_prefix, readsAllReplicas: true);
        var full = await Folder.AddFullAsync(10, [Key("balance", 1)], page.Coverage!.ClusterId);
        await Folder.AppendAsync(full, 11, Key("balance", 2));
        await node.Client.CreateAsync($"{_prefix}balance", 3);

        (await RestoreAsync("--since", full.Moment, option)).ShouldEndWith(ExitCodes.BadArguments);

        await AssertStateAsync(Key("balance", 3));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(-1, false)]
    public async Task Clock_of_the_tool_does_not_decide_what_has_expired(int clockErrorHours, bool overwrites)
    {
        var now = Tomorrow.AddDays(-1);
        var live = EntryOf($"{_prefix}live", Value("1", now.AddMinutes(50)));
        var file = await FileOfAsync([EntryOf($"{_prefix}expired", Value("1", now.AddMinutes(-10))), live]);
        var options = new WriteOptions { Overwrites = overwrites, Time = new WrongClock(TimeSpan.FromHours(clockErrorHours)) };

        var result = await new RestoreJob(node.Client, options) { Filter = new(_prefix) }.RunAsync(new MemoryStream(file));

        await AssertStateAsync(live);
        Assert.Equal((1, 1), (result.Report.Written, result.Report.Expired));
    }

    [Theory]
    [InlineData(12.9, false)]
    [InlineData(13.1, true)]
    public async Task Until_asks_if_its_moment_is_more_than_two_intervals_earlier(double until, bool asks)
    {
        var last = await Folder.AppendAsync(await Folder.AddFullAsync(10, [Key("a", 10)]), 11, Key("a", 11));

        var result = await RestoreAsync("--until", ChainFolder.TimeOf(until));

        result.ShouldEndWith(asks ? ExitCodes.BadArguments : ExitCodes.Success);
        Assert.Contains(last.Moment, result.Messages, StringComparison.Ordinal);
        await AssertStateAsync(asks ? [] : [Key("a", 11)]);
        (await RestoreAsync("--until", ChainFolder.TimeOf(until), "--yes")).ShouldSucceed();
        await AssertStateAsync(Key("a", 11));
    }

    [Fact]
    public async Task Until_measures_the_gap_in_the_chain_s_own_interval()
    {
        var folder = new ChainFolder(_tool.Folder, _prefix) { Interval = TimeSpan.FromMinutes(10) };
        await folder.AppendAsync(await Folder.AddFullAsync(10, [Key("a", 10)]), 11, Key("a", 11));

        (await RestoreAsync("--until", ChainFolder.TimeOf(32))).ShouldEndWith(ExitCodes.BadArguments);
        (await RestoreAsync("--until", ChainFolder.TimeOf(30))).ShouldSucceed();
    }

    [Fact]
    public async Task Repeated_prefix_restores_and_deletes_in_each_of_the_ranges()
    {
        await Folder.AddFullAsync(10, [Key("a/1", 1), Key("b/1", 1), Key("c/1", 1)]);
        await new EntryWriter(node.Client, new()).WriteAsync(new[] { Key("a/2", 2), Key("b/2", 2), Key("c/2", 2) }.ToAsyncEnumerable());
        string[] prefixes = ["c/", "a/", "a/1", "typo/"];

        var result = await RestoreAsync([.. prefixes.Select(each => $"--prefix={_prefix}{each}"), "--delete-extra", "--yes"]);

        Assert.Contains($"{_prefix}typo/", result.ShouldSucceed().Messages, StringComparison.Ordinal);
        await AssertStateAsync(Key("a/1", 1), Key("b/2", 2), Key("c/1", 1));
    }

    public void Dispose() => _tool.Dispose();

    private Entry Key(string name, int value) => EntryOf(_prefix + name, Value($"{value}"));

    private Task<ToolResult> RestoreAsync(params string[] options) => _tool.RunAsync(["restore", _tool.Folder, .. options]);

    private async Task AssertStateAsync(params Entry[] expected) =>
        Assert.Equal(expected.Select(TextOf), await ReadClusterAsync(node.Client, _prefix));

    private sealed class WrongClock(TimeSpan error) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + error;
    }
}
