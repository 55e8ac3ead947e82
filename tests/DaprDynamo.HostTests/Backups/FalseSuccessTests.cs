using DaprDynamo.Backup;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Node.Configuration;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests that neither a damaged nor a replaced cluster causes a false success, or costs a good backup.</summary>
public sealed class FalseSuccessTests(TwoClusters clusters) : IClassFixture<TwoClusters>, IDisposable
{
    private readonly ToolRun _tool = new((ClusterConnectionSettings.AddressVariable, clusters.First.Address.ToString()));
    private readonly string _prefix = NewPrefix();

    private string FilePath => Path.Combine(_tool.Folder, "shop.backup");

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Lost_record_fails_a_backup_and_a_degraded_one_keeps_the_old_file()
    {
        await using var cluster = await TestCluster.StartAsync(1, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });
        _tool.Environment[ClusterConnectionSettings.AddressVariable] = cluster[1].Address.ToString();
        (await _tool.RunAsync("put", "orders/7", "precious", "--text")).ShouldSucceed();
        (await _tool.RunAsync("put", "orders/8", "8")).ShouldSucceed();
        (await _tool.RunAsync("backup", FilePath)).ShouldSucceed();
        var complete = await File.ReadAllBytesAsync(FilePath);
        var database = Path.Combine(cluster[1].Host.Services.GetRequiredService<NodeOptions>().DataDirectory, "store.db");
        await cluster.StopAsync("node-1");
        var bytes = await File.ReadAllBytesAsync(database);
        bytes[bytes.AsSpan().IndexOf("precious"u8)] ^= 1;
        await File.WriteAllBytesAsync(database, bytes);
        await (await cluster.RestartAsync("node-1")).WaitUntilReadyAsync();

        var strict = (await _tool.RunAsync("backup", FilePath)).ShouldEndWith(ExitCodes.Unavailable);
        var degraded = (await _tool.RunAsync("backup", FilePath, "--allow-degraded", "--json")).ShouldSucceed().Json;

        Assert.Contains("1 corrupt record", strict.Messages, StringComparison.Ordinal);
        Assert.True(degraded.GetProperty("degraded").GetBoolean());
        Assert.Equal(complete, await File.ReadAllBytesAsync(degraded.GetProperty("kept").GetString()!));
    }

    [Fact]
    public async Task Backup_of_another_cluster_keeps_the_old_file_beside_the_new_one()
    {
        await clusters.FirstClient.CreateAsync($"{_prefix}order", 1);
        await clusters.SecondClient.CreateAsync($"{_prefix}heartbeat", 1);
        string[] backup = ["backup", FilePath, "--prefix", _prefix];
        (await _tool.RunAsync(backup)).ShouldSucceed();
        (await _tool.RunAsync(backup)).ShouldSucceed();
        var old = await File.ReadAllBytesAsync(FilePath);

        var result = (await _tool.RunAsync([.. backup, "--address", clusters.Second.Address.ToString()])).ShouldSucceed();

        var kept = Assert.Single(Directory.GetFiles(_tool.Folder).Except([FilePath]));
        Assert.Equal(old, await File.ReadAllBytesAsync(kept));
        Assert.Contains($"kept as '{kept}', because it is of another cluster", result.Messages, StringComparison.Ordinal);
        Assert.Contains("heartbeat", Assert.Single(await ReadFileAsync(await File.ReadAllBytesAsync(FilePath))), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_fails_if_another_cluster_takes_over_the_address()
    {
        using var http = new HttpClient(new ClusterSwitch(clusters.Second.Address));
        var job = new RestoreJob(BackupRestoreTests.Clusters.ClientOf(http, clusters.First.Address), new()) { Filter = new(_prefix) };
        var file = await FileOfAsync(Numbered(_prefix, EntryWriter.MaxKeysPerBatch + 1));

        var failure = await Assert.ThrowsAsync<DaprDynamoException>(() => job.RunAsync(new MemoryStream(file)));

        Assert.StartsWith("Another cluster has taken over the address", failure.Message, StringComparison.Ordinal);
    }

    public void Dispose() => _tool.Dispose();

    /// <summary>Sends every request after the first batch to another cluster.</summary>
    private sealed class ClusterSwitch(Uri other) : DelegatingHandler(new SocketsHttpHandler())
    {
        private volatile bool _hasSwitched;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.RequestUri = _hasSwitched ? new Uri(other, request.RequestUri!.PathAndQuery) : request.RequestUri;
            _hasSwitched |= request.Method == HttpMethod.Post;
            return base.SendAsync(request, cancellationToken);
        }
    }
}
