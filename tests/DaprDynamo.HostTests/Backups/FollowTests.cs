using DaprDynamo.Backup.Transfer;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Runs <c>backup --follow</c>. Each stop saves an increment, so no test waits for an interval.</summary>
public sealed class FollowTests(TwoClusters clusters) : IClassFixture<TwoClusters>, IDisposable
{
    private readonly string _prefix = NewPrefix();
    private readonly ToolRun _tool = new((ClusterConnectionSettings.AddressVariable, clusters.First.Address.ToString()));

    private string[] Fulls => Directory.GetFiles(_tool.Folder, "*.backup");

    private string[] Increments => [.. Directory.GetFiles(_tool.Folder, "*.changes").Order(StringComparer.Ordinal)];

    [Fact]
    public async Task Restarted_tool_continues_its_chain_which_moves_the_data_to_another_cluster()
    {
        var client = clusters.FirstClient;
        await client.OverwriteAsync($"{_prefix}deleted", 1);
        await client.OverwriteAsync($"{_prefix}renewed", 1, ttl: TimeSpan.FromHours(1));
        await FollowAsync();
        var first = (await RestoreAsync("--json")).ShouldSucceed().Json.GetProperty("consistentAt").GetString()!;
        await client.DeleteAsync($"{_prefix}deleted");
        await client.RenewAsync<int>($"{_prefix}renewed", TimeSpan.FromHours(2));
        await new EntryWriter(client, new()).WriteAsync(
            AsyncEnumerable.Repeat(EntryOf($"{_prefix}é", Value("1", Tomorrow), Value("2")), count: 1));

        await FollowAsync(beforeStop: () => client.OverwriteAsync($"{_prefix}last", 3));
        (await RestoreAsync("--since", first, "--yes")).ShouldSucceed();

        Assert.Equal((1, 2), (Fulls.Length, Increments.Length));
        Assert.Equal(await ReadClusterAsync(client, _prefix), await ReadClusterAsync(clusters.SecondClient, _prefix));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Tool_starts_a_new_chain_instead_of_continuing_a_broken_one()
    {
        await FollowAsync(beforeStop: () => clusters.FirstClient.OverwriteAsync($"{_prefix}a", 1));
        await clusters.FirstClient.OverwriteAsync($"{_prefix}a", 2);
        await FollowAsync();
        File.Delete(Increments[0]);

        await FollowAsync();

        Assert.Equal(2, Fulls.Length);
        (await _tool.RunAsync("verify", _tool.Folder)).ShouldSucceed();
    }

    [Fact]
    public async Task Tool_reports_no_success_for_a_chain_whose_full_backup_was_deleted()
    {
        var followed = await RunFollowerAsync(beforeStop: () =>
        {
            File.Delete(Fulls[0]);
            return clusters.FirstClient.OverwriteAsync($"{_prefix}a", 1);
        });

        // If the tool notices the loss before it is stopped, it has time for a new chain.
        var verified = await _tool.RunAsync("verify", _tool.Folder);
        Assert.True(followed.ExitCode == ExitCodes.Unavailable || (followed.ExitCode, verified.ExitCode) == (0, 0), followed.Messages);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Tool_reports_no_success_for_a_chain_that_has_lost_an_increment(bool leavesEmptyFile)
    {
        await FollowAsync();
        await clusters.FirstClient.OverwriteAsync($"{_prefix}a", 1);

        var followed = await RunFollowerAsync(beforeStop: () =>
        {
            Action<string> lose = leavesEmptyFile ? static path => File.WriteAllBytes(path, []) : File.Delete;
            lose(Increments[0]);
            return clusters.FirstClient.OverwriteAsync($"{_prefix}b", 1);
        });

        var verified = await _tool.RunAsync("verify", _tool.Folder);
        Assert.True(followed.ExitCode == ExitCodes.Unavailable || (followed.ExitCode, verified.ExitCode) == (0, 0), followed.Messages);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Single_backup_prunes_no_chain_and_the_follower_continues_it(bool hasIncrement)
    {
        await clusters.FirstClient.OverwriteAsync($"{_prefix}a", 1);
        await FollowAsync(beforeStop: () => hasIncrement ? clusters.FirstClient.OverwriteAsync($"{_prefix}a", 2) : Task.CompletedTask);
        string[] chain = [.. Fulls, .. Increments];

        (await _tool.RunAsync("backup", _tool.Folder, "--prefix", _prefix, "--keep", "1")).ShouldSucceed();
        (await _tool.RunAsync("backup", _tool.Folder, "--prefix", _prefix, "--keep", "1")).ShouldSucceed();
        await clusters.FirstClient.OverwriteAsync($"{_prefix}a", 3);
        await FollowAsync();

        Assert.All(chain, path => Assert.True(File.Exists(path), path));
        Assert.Equal((2, chain.Length), (Fulls.Length, Increments.Length));
    }

    [Fact]
    public async Task Standby_stays_on_its_chain_although_a_single_backup_is_newer()
    {
        await FollowAsync();
        var first = (await RestoreAsync("--json")).ShouldSucceed().Json.GetProperty("consistentAt").GetString()!;
        await clusters.FirstClient.OverwriteAsync($"{_prefix}a", 1);
        await FollowAsync();
        (await _tool.RunAsync("backup", _tool.Folder, "--prefix", _prefix)).ShouldSucceed();

        (await RestoreAsync("--since", first, "--yes")).ShouldSucceed();

        Assert.Equal(1, (await clusters.SecondClient.GetAsync<int>($"{_prefix}a")).Value);
    }

    [Fact]
    public async Task Follower_starts_no_chain_beside_another_cluster_s_until_it_has_a_backup()
    {
        await new ChainFolder(_tool.Folder, _prefix).AddFullAsync(10, [EntryOf($"{_prefix}a", Value("1"))], clusterId: "lost");

        (await RunFollowerAsync(beforeStop: null)).ShouldEndWith(ExitCodes.BadArguments);

        (await _tool.RunAsync("restore", _tool.Folder)).ShouldSucceed();
        (await _tool.RunAsync("backup", _tool.Folder, "--prefix", _prefix)).ShouldSucceed();
        await FollowAsync();
        Assert.Equal(3, Fulls.Length);
    }

    [Theory]
    [InlineData("backup - --follow")]
    [InlineData("backup FOLDER/a.backup --follow")]
    [InlineData("backup FOLDER --follow --interval 9s")]
    [InlineData("backup FOLDER --follow --full-every 30s")]
    [InlineData("restore FOLDER --until 2030-01-31T09:14:00")]
    [InlineData("restore FOLDER --since 2030-01-31T09:14:00Z --fast")]
    [InlineData("restore - --until 2030-01-31T09:14:00Z")]
    [InlineData("restore - --since 2030-01-31T09:14:00Z")]
    public async Task Invalid_command_writes_nothing(string command)
    {
        var words = command.Split(' ').Select(word => word.Replace("FOLDER", _tool.Folder, StringComparison.Ordinal));

        (await _tool.RunAsync([.. words])).ShouldEndWith(ExitCodes.BadArguments);
        Assert.Empty(Directory.GetFiles(_tool.Folder));
    }

    public void Dispose() => _tool.Dispose();

    private async Task FollowAsync(Func<Task>? beforeStop = null) => (await RunFollowerAsync(beforeStop)).ShouldSucceed();

    /// <summary>Runs the tool until it has saved a file, and stops it.</summary>
    private async Task<ToolResult> RunFollowerAsync(Func<Task>? beforeStop)
    {
        using var stop = new CancellationTokenSource();
        var following = _tool.RunAsync("", ["backup", _tool.Folder, "--follow", "--prefix", _prefix], stop.Token);
        try
        {
            await Poll.UntilAsync(() => following.IsCompleted || _tool.HasPrinted, static () => "Nothing was saved.");
            await (beforeStop?.Invoke() ?? Task.CompletedTask);
        }
        finally
        {
            await stop.CancelAsync();
        }

        return await following;
    }

    private Task<ToolResult> RestoreAsync(params string[] options) =>
        _tool.RunAsync(["restore", _tool.Folder, "--address", clusters.Second.Address.ToString(), .. options]);
}
