using System.Text.Json;
using DaprDynamo.Backup.Usage;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Client;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>The <c>du</c> command and its scan, against one node.</summary>
public sealed class DuCommandTests(RunningStore store) : IClassFixture<RunningStore>, IDisposable
{
    private readonly string _root = $"{Guid.NewGuid():N}/";
    private readonly ToolRun _tool = new([(ClusterConnectionSettings.AddressVariable, store.Address.ToString())]);

    [Fact]
    public async Task Shares_of_each_level_add_up()
    {
        await CreateAsync(("a/b/1", 40), ("a/2", 20), ("c/1", 10), ("visits", 30));

        var lines = (await _tool.RunAsync("du", _root, "--depth", "2", "--top", "1")).ShouldSucceed().Output.Split(Environment.NewLine);

        Assert.Equal([$"      60 B   60 %            2  {_root}a/", "      40 B   40 %            2  (other keys)"], lines[3..5]);
        Assert.Equal([$"      40 B   40 %            1  {_root}a/b/", "      60 B   60 %            3  (other keys)"], lines[7..9]);
    }

    [Fact]
    public async Task Colons_end_folders_in_the_table_and_only_on_request_in_JSON()
    {
        var name = _root.TrimEnd('/');
        await store.Client().CreateAsync($"{name}:1:profile", 1);

        var table = (await _tool.RunAsync("du", name)).ShouldSucceed().Output;
        var released = (await _tool.RunAsync("du", name, "--json")).ShouldSucceed().Json;
        var requested = (await _tool.RunAsync("du", name, "--json", "--colons")).ShouldSucceed().Json;

        Assert.Contains($"  {name}:{Environment.NewLine}", table, StringComparison.Ordinal);
        Assert.Equal(0, released.GetProperty("folders").GetArrayLength());
        Assert.Equal($"{name}:", requested.GetProperty("folders")[0].GetProperty("name").GetString());
    }

    [Fact]
    public async Task Folders_and_keys_are_ranked_by_size()
    {
        await CreateAsync(("cart||1", 10), ("cart||2", 20), ("media/a||1", 3000), ("media/b", 400), ("tiny/1", 2), ("visits", 5));

        var report = (await _tool.RunAsync("du", _root, "--depth", "2", "--top", "2", "--json")).ShouldSucceed().Json;

        Assert.Equal(
            """
            {"prefix":"","keys":6,"bytes":3437,"folders":[{"name":"media/","depth":1,"keys":2,"bytes":3400},
            {"name":"media/a||","depth":2,"keys":1,"bytes":3000},{"name":"cart||","depth":1,"keys":2,"bytes":30}],"omittedFolders":1,
            "largestKeys":[{"key":"media/a||1","bytes":3000},{"key":"media/b","bytes":400}]}
            """.ReplaceLineEndings(""),
            report.GetRawText().Replace(_root, "", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Table_quotes_names_with_control_characters()
    {
        await CreateAsync(("a\nb/1", 2048));

        var lines = (await _tool.RunAsync("du", _root)).ShouldSucceed().Output.Split(Environment.NewLine);

        Assert.Contains($"     2 KiB  100 %            1  \"{_root}a\\nb/\"", lines);
        Assert.Contains($"     2 KiB  100 %  \"{_root}a\\nb/1\"", lines);
    }

    [Fact]
    public async Task Interrupted_command_prints_no_partial_result()
    {
        var result = await _tool.RunAsync("", ["du", "--json"], new CancellationToken(canceled: true));

        Assert.Equal((ExitCodes.Interrupted, ""), (result.ExitCode, result.Output));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Cancelled_scan_continues_without_counting_a_key_twice()
    {
        await CreateAsync([.. Enumerable.Range(0, KeyApi.MaxPageLimit + 5).Select(number => ($"a/{number}", 10))]);
        var scan = CreateScan(store.Client());
        using var cancel = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => scan.RunAsync(_ => cancel.Cancel(), cancel.Token));
        Assert.False(Assert.Single(scan.CreateReport().Folders).IsComplete);

        await scan.RunAsync(_ => { }, CancellationToken.None);

        Assert.Equal([new($"{_root}a/", 1, 1005, 10_050, IsComplete: true)], scan.CreateReport().Folders);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Scan_counts_the_keys_of_all_pages()
    {
        await CreateAsync([.. Enumerable.Range(0, KeyApi.MaxPageLimit + 5).Select(number => ($"a/{number}", 10))]);
        await store.Client().OverwriteSiblingsAsync<string>($"{_root}a/siblings", [new("é\"", null), new("data:;base64,AAAA", null)]);
        var scan = CreateScan(store.Client());

        await scan.RunAsync(_ => { }, CancellationToken.None);

        Assert.Equal(1006, scan.CreateReport().KeyCount);
    }

    public void Dispose() => _tool.Dispose();

    private UsageScan CreateScan(DaprDynamoClient client) =>
        new(client, new() { Prefix = _root, Depth = 1, MaxFoldersPerLevel = 1, MaxKeys = 1 });

    private async Task CreateAsync(params (string Name, int SizeBytes)[] keys)
    {
        var client = store.Client();
        foreach (var group in keys.Chunk(50))
        {
            await Task.WhenAll(group.Select(
                key => client.CreateAsync(_root + key.Name, JsonElement.Parse($"\"{new string('x', key.SizeBytes - 2)}\""))));
        }
    }
}
