using DaprDynamo.Client;
using DaprDynamo.HostTests.Node.Telemetry;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>The tool's writes among transactions, and the cases in which they are not linearizable.</summary>
public sealed class LinearizableWriteTests(RequestViewTests.ThreeNodes nodes) : IClassFixture<RequestViewTests.ThreeNodes>, IDisposable
{
    private const string Warning = "not linearizable";

    private readonly string _key = $"{Guid.NewGuid():N}/key";
    private readonly ToolRun _tool = ToolAt(nodes.Cluster[2]);
    private readonly DaprDynamoClient _client = ClientOf(nodes.Cluster);

    public void Dispose() => _tool.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task Key_that_transactions_keep_updating_stays_deleted(bool isByPrefix)
    {
        for (var round = 0; round < 12; round++)
        {
            var etag = (await _client.OverwriteAsync(_key, 0)).ETag!;
            using var stop = new CancellationTokenSource();
            var updates = UpdateUntilRejectedAsync(etag, stop.Token);

            var result = await (isByPrefix ? _tool.RunAsync("delete", "--prefix", _key, "--yes") : _tool.RunAsync("delete", _key));
            await stop.CancelAsync();
            await updates;

            Assert.DoesNotContain(Warning, result.ShouldSucceed().Messages, StringComparison.Ordinal);
            Assert.False((await _client.GetAsync<int>(_key, ReadConsistency.Strong)).Exists);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Delete_removes_all_siblings(bool isByPrefix)
    {
        var clock = (await _client.OverwriteAsync(_key, 0)).Clock!;
        await _client.PutAsync(_key, 1, clock);
        await _client.PutAsync(_key, 2, clock);

        (await (isByPrefix ? _tool.RunAsync("delete", "--prefix", _key, "--yes") : _tool.RunAsync("delete", _key))).ShouldSucceed();

        Assert.False((await _client.GetAsync<int>(_key, quorum: 3)).Exists);
    }

    [Fact]
    public async Task Delete_by_prefix_is_in_the_audit_log_of_the_node()
    {
        await _client.OverwriteAsync(_key, 0);

        (await _tool.RunAsync("delete", "--prefix", _key, "--yes")).ShouldSucceed();

        Assert.Matches($"deletePrefix.*{_key}.*Complete.*1 keys deleted", nodes.Cluster.Output(linesOfEach: 200));
    }

    [Theory]
    [InlineData("delete KEY --clock CLOCK", true)]
    [InlineData("delete KEY --quorum 3", true)]
    [InlineData("put KEY 1 --clock CLOCK", true)]
    [InlineData("delete KEY --if-match * --quorum 3", false)]
    [InlineData("put KEY 1 --quorum 3", false)]
    public async Task Only_an_unconditional_write_warns_and_keeps_its_output(string command, bool warns)
    {
        var clock = (await _client.OverwriteAsync(_key, 0)).Clock!;
        var arguments = command.Split(' ').Select(word => word switch { "KEY" => _key, "CLOCK" => clock, _ => word });

        var result = (await _tool.RunAsync([.. arguments, "--json"])).ShouldSucceed();

        Assert.Equal(_key, result.Json.GetProperty("key").GetString());
        Assert.Equal(warns, result.Messages.Contains(Warning, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Without_a_majority_deletes_use_the_quorums_of_the_cluster_and_warn()
    {
        var settings = new Dictionary<string, string?> { ["Dynamo:ReadQuorum"] = "1", ["Dynamo:WriteQuorum"] = "1" };
        await using var cluster = await TestCluster.StartAsync(3, settings);
        using var tool = ToolAt(cluster[1]);
        var client = ClientOf(cluster);
        foreach (var key in new[] { "single", "many/1", "many/2" })
        {
            await client.CreateAsync(key, 1, quorum: 3);
        }

        await cluster.StopAsync("node-2");
        await cluster.StopAsync("node-3");
        var single = (await tool.RunAsync("delete", "single")).ShouldSucceed();
        var absent = (await tool.RunAsync("delete", "single")).ShouldEndWith(ExitCodes.NotFound);
        var many = (await tool.RunAsync("delete", "--prefix", "many/", "--yes", "--json")).ShouldSucceed();

        Assert.All([single, absent, many], result => Assert.Contains(Warning, result.Messages, StringComparison.Ordinal));
        Assert.Equal(2, many.Json.GetProperty("count").GetInt32());
        Assert.Empty(await client.ListAsync().ToListAsync());
    }

    private static ToolRun ToolAt(TestNode node) => new((ClusterConnectionSettings.AddressVariable, node.Address.ToString()));

    private static DaprDynamoClient ClientOf(TestCluster cluster) =>
        new(cluster.Http, new DaprDynamoClientOptions { BaseAddress = cluster[1].Address, TimeoutMs = LongTimeouts.ClientTimeoutMs });

    private async Task UpdateUntilRejectedAsync(string? etag, CancellationToken stop)
    {
        while (etag is not null && !stop.IsCancellationRequested)
        {
            // The key is not the anchor, so it stays locked from its intent until the commit.
            var transaction = new KeyTransaction();
            transaction.Check($"absent/{_key}", etag: null);
            var update = transaction.TryReplace(_key, 1, etag);
            var result = await _client.TransactAsync(transaction, CancellationToken.None);
            etag = result.Committed ? update.Result.ETag : null;
        }
    }
}
