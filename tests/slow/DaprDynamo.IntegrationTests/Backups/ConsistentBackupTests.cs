using DaprDynamo.Backup.Files;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.IntegrationTests.Cluster;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Xunit;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>Takes consistent backups of three node processes while money is transferred.</summary>
[Trait("Tier", "Release")]
public sealed class ConsistentBackupTests(SeaweedServer s3, ITestOutputHelper output) : IClassFixture<SeaweedServer>
{
    [Fact]
    public Task Backups_to_a_folder_during_transfers_match_their_ledger() => BackUpDuringTransfersAsync(count: 3, usesS3: false);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Twenty_backups_during_transfers_match_their_ledger(bool usesS3) => BackUpDuringTransfersAsync(count: 20, usesS3);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Tool_that_is_killed_or_frozen_at_its_pause_leaves_nothing_paused(bool isKilled)
    {
        Needs.Unix("a process is frozen with a signal");
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions());
        using var folder = new TempFolder();
        ChildProcess? tool = null;
        var stopped = new TaskCompletionSource();
        await using var proxy = await StartProxyAsync(cluster, async () =>
        {
            tool!.Freeze();
            await (isKilled ? tool.KillAsync() : Task.CompletedTask);
            stopped.TrySetResult();
        });
        var bank = new BankLoad(ClientOf(cluster), output);

        await bank.RunDuringAsync(async () =>
        {
            string[] arguments = ["backup", ".", "--address", proxy.Urls.First()];
            await using var started = tool = LocalClusterProcess.Start(folder, arguments);
            await Poll.UntilAsync(() => stopped.Task.IsCompleted, started.Output.ToString);
            foreach (var node in cluster.Nodes)
            {
                await Poll.UntilAsync(async () => await HasPauseEndedAsync(cluster, node), () => node.Output(20));
            }

            await bank.WaitForProgressAsync();
        });

        Assert.Equal(0, bank.FailureCount);
    }

    private static DaprDynamoClient ClientOf(NodeCluster cluster) =>
        new(cluster.Http, LongTimeouts.Client with { BaseAddress = cluster.Nodes[1].Address });

    /// <summary>A node counts a pause when it ends.</summary>
    private static async Task<bool> HasPauseEndedAsync(NodeCluster cluster, NodeProcess node) =>
        (await cluster.Http.GetStringAsync(new Uri(node.Address, "/metrics"))).Split('\n').Any(static line =>
            line.StartsWith("dynamo_backup_pauses_total", StringComparison.Ordinal)
            && line.Split('}')[^1].Split(' ') is [_, not "0", ..]);

    /// <summary>Forwards the tool's requests to a node, and calls back before a request for a pause. It hides the other nodes.</summary>
    private static async Task<WebApplication> StartProxyAsync(NodeCluster cluster, Func<Task> beforePause)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var proxy = builder.Build();
        proxy.Run(async context =>
        {
            var request = context.Request;
            await (request.Query["pause"] == "true" ? beforePause() : Task.CompletedTask);
            var target = request.Path == "/nodes" ? "/absent" : $"{request.Path}{request.QueryString}";
            using var forwarded = new HttpRequestMessage(new(request.Method), new Uri(cluster.Nodes[0].Address, target));
            using var response = await cluster.Http.SendAsync(forwarded);
            context.Response.StatusCode = (int)response.StatusCode;
            await response.Content.CopyToAsync(context.Response.Body);
        });
        await proxy.StartAsync();
        return proxy;
    }

    private async Task BackUpDuringTransfersAsync(int count, bool usesS3)
    {
        await (usesS3 ? s3.EnsureStartedAsync() : Task.CompletedTask);
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions());
        var variables = s3.Variables.Where(_ => usesS3).Select(static pair => (pair.Key, pair.Value));
        using var tool = new ToolRun(variables.Append((ClusterConnectionSettings.AddressVariable, cluster.Nodes[0].Address.ToString())));
        var destination = usesS3 ? $"s3://{SeaweedServer.Bucket}/bank" : tool.Folder;
        var bank = new BankLoad(ClientOf(cluster), output);
        var transferCounts = new List<int>();

        await bank.RunDuringAsync(async () =>
        {
            while (transferCounts.Count < count)
            {
                await bank.WaitForProgressAsync();
                var result = (await tool.RunAsync("backup", destination, "--timeout", "5m", "--json")).ShouldSucceed();
                output.WriteLine($"{result.Json.GetProperty("keys")} keys, paused for {result.Json.GetProperty("pauseMs")} ms");
                await using var file = await OpenAsync(result.Json.GetProperty("file").GetString()!, usesS3);
                var reader = new BackupFileReader(file);
                transferCounts.Add(BankLoad.AssertBackupMatchesLedger(await reader.ReadAsync().ToListAsync()));
                Assert.True(reader.Info!.ConsistentAt is not null, result.Messages);
            }
        });

        Assert.Equal(transferCounts.Distinct().Order(), transferCounts);
        Assert.Equal(0, bank.FailureCount);
    }

    private async Task<Stream> OpenAsync(string location, bool isInS3) => isInS3
        ? (await s3.Client.GetObjectAsync(SeaweedServer.Bucket, new Uri(location).AbsolutePath[1..])).ResponseStream
        : File.OpenRead(location);
}
