using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Client;
using DaprDynamo.IntegrationTests.Cluster;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Backups;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>Follows three node processes with the real tool while money is transferred.</summary>
[Trait("Tier", "Release")]
public sealed class ContinuousBackupTests(SeaweedServer s3, ITestOutputHelper output) : IClassFixture<SeaweedServer>
{
    private const string Url = $"s3://{SeaweedServer.Bucket}/followed";

    private S3Settings Settings => new(s3.Variables.GetValueOrDefault);

    [Fact]
    public async Task Every_moment_in_S3_matches_its_ledger_through_restarts_and_a_crash()
    {
        await s3.EnsureStartedAsync();
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions());
        using var shell = new ManualShell(s3);
        using var store = new S3Store(S3Url.Parse(Url)!, Settings);
        shell.Select(cluster.Nodes[0].Address);
        var client = new DaprDynamoClient(cluster.Http, LongTimeouts.Client with { BaseAddress = cluster.Nodes[1].Address });
        var bank = new BankLoad(client, output);
        const string Command = $"daprdynamo backup {Url} --follow --interval 10s --timeout 5m";
        ChildProcess? tool = null;
        try
        {
            await bank.RunDuringAsync(async () =>
            {
                tool = shell.Start(Command);
                await WaitForIncrementAsync();
                await tool.DisposeAsync();
                tool = shell.Start(Command);
                await WaitForIncrementAsync();
                foreach (var node in cluster.Nodes)
                {
                    await node.StopAsync();
                    node.Start();
                    await node.WaitUntilReadyAsync();
                }

                await WaitForIncrementAsync();
                Assert.Single(StoredBackup.FindAll(await store.ListAsync(prefix: "", default)));
                await cluster.Nodes[2].KillAsync();
                cluster.Nodes[2].Start();
                await Poll.UntilAsync(async () => (await ListIncrementsAsync()).DistinctBy(each => each.Full).Count() == 2, Explain);
            });
            tool!.SendTerminate();
            Assert.True(await tool.WaitForExitAsync() == 0, Explain());
        }
        finally
        {
            await (tool?.DisposeAsync() ?? ValueTask.CompletedTask);
        }

        var transferCounts = new List<int>();
        foreach (var increment in await ListIncrementsAsync())
        {
            transferCounts.Add(BankLoad.AssertBackupMatchesLedger(await ReadAsync(store.LocationOf(increment.ToString()))));
        }

        Assert.Equal(transferCounts.OrderDescending(), transferCounts);
        Assert.Equal(await client.ListAsync("ledger/").CountAsync(), transferCounts[0]);

        string Explain() => tool!.Output.ToString();

        async Task<List<IncrementName>> ListIncrementsAsync() => IncrementName.FindAll(await store.ListAsync(prefix: "", default));

        async Task WaitForIncrementAsync()
        {
            var count = (await ListIncrementsAsync()).Count;
            await Poll.UntilAsync(async () => (await ListIncrementsAsync()).Count > count, Explain);
        }
    }

    private async Task<List<Entry>> ReadAsync(string location)
    {
        var terminal = new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, In = TextReader.Null };
        await using var source = await BackupSource.OpenAsync(terminal, location, Settings, new(), default);
        return await new BackupFileReader(source.Content).ReadAsync().ToListAsync();
    }
}
