using DaprDynamo.Backup;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.HostTests.Node.Access;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests how a backup gets its moment through HTTP, and what it does without one.</summary>
public sealed class ConsistentBackupTests(ScopedCluster cluster) : IClassFixture<ScopedCluster>
{
    private readonly string _prefix = $"in/{NewPrefix()}";

    private DaprDynamoClient Client => field ??= new(cluster.As("api"), LongTimeouts.Client with { BaseAddress = cluster.Node.Address });

    private SourceOptions Options => new() { Prefix = _prefix, Scope = ReadScope.AllReplicas };

    [Fact]
    public async Task Follower_whose_token_may_not_write_saves_nothing()
    {
        using var tool = new ToolRun(
            (ClusterConnectionSettings.AddressVariable, cluster.Node.Address.ToString()),
            (ClusterConnectionSettings.ApiTokenVariable, ScopedCluster.TokenOf("reader")));

        (await tool.RunAsync("backup", tool.Folder, "--prefix", _prefix, "--follow")).ShouldEndWith(ExitCodes.Unauthorized);

        Assert.Empty(Directory.GetFiles(tool.Folder));
    }

    [Theory]
    [InlineData("writer", "prefix=in%2F", 200)]
    [InlineData("writer", "", 403)]
    [InlineData("stranger", "prefix=in%2F", 403)]
    [InlineData("writer", "prefix=in%2F&from=nonsense", 400)]
    [InlineData("writer", "prefix=in%2F&pause=true", 400)]
    [InlineData("writer", "prefix=in%2F&pause=", 400)]
    [InlineData("everything", "prefx=in%2F", 400)]
    public async Task Round_needs_valid_parameters_and_the_right_to_write_its_prefix(string name, string query, int status)
    {
        using var response = await cluster.As(name).PostAsync(new Uri($"{KeyApi.BackupChangesPath}?{query}", UriKind.Relative), null);

        Assert.Equal(status, (int)response.StatusCode);
    }

    [Fact]
    public async Task Changes_after_the_scan_reach_the_file_with_their_siblings_and_expiries()
    {
        await Client.OverwriteAsync($"{_prefix}deleted", 1);
        await Client.OverwriteAsync($"{_prefix}kept", 1);
        using var file = new MemoryStream();
        var job = new BackupJob(Client, Options) { OnProgress = _ => Task.Run(ChangeAsync).GetAwaiter().GetResult() };

        var backup = await job.RunAsync(file);

        Assert.NotNull(backup.ConsistentAt);
        Assert.Equal(await ReadClusterAsync(Client, _prefix), await ReadFileAsync(file.ToArray()));
        Assert.Equal(3, backup.KeyCount);
        var statistics = cluster.Node.Host.Services.GetRequiredService<RunningNode>().Node.Admin.Statistics;
        Assert.True(statistics is { WritePauses: > 0, WritePauseTime.Ticks: > 0 });

        async Task ChangeAsync()
        {
            await Client.DeleteAsync($"{_prefix}deleted");
            Entry[] entries = [EntryOf($"{_prefix}é", Value("null", Tomorrow)), EntryOf($"{_prefix}2", Value("1", Tomorrow), Value("2"))];
            await new EntryWriter(Client, new WriteOptions()).WriteAsync(entries.ToAsyncEnumerable());
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_temporary_space_a_backup_is_saved_only_if_that_is_accepted(bool isLimitExceeded)
    {
        await Client.OverwriteAsync($"{_prefix}a", 1);
        using var file = new MemoryStream();
        var folder = Path.Combine(Path.GetTempPath(), isLimitExceeded ? "" : NewPrefix());

        await Assert.ThrowsAsync<InconsistentBackupException>(() => CreateJob(acceptsInconsistency: false).RunAsync(file));
        Assert.Equal(0, file.Length);
        await CreateJob(acceptsInconsistency: true).RunAsync(file);

        var saved = await new BackupFileReader(new MemoryStream(file.ToArray())).VerifyAsync();
        Assert.Equal((1, null), (saved.KeyCount, saved.ConsistentAt));
        Assert.Contains(folder, saved.NotConsistentReason, StringComparison.Ordinal);

        BackupJob CreateJob(bool acceptsInconsistency) => new(Client, Options)
        {
            OutputFolder = folder,
            MaxTemporarySizeBytes = isLimitExceeded ? -1 : long.MaxValue,
            AcceptsInconsistency = acceptsInconsistency,
        };
    }

    [Fact]
    public async Task Consistent_file_is_kept_when_an_inconsistent_backup_replaces_it()
    {
        await Client.OverwriteAsync($"{_prefix}a", 1);
        using var tool = new ToolRun(
            (ClusterConnectionSettings.AddressVariable, cluster.Node.Address.ToString()),
            (ClusterConnectionSettings.ApiTokenVariable, ScopedCluster.ApiToken));
        string[] backup = ["backup", Path.Combine(tool.Folder, "a.backup"), "--prefix", _prefix, "--json"];
        (await tool.RunAsync(backup)).ShouldSucceed();
        tool.Environment[ClusterConnectionSettings.ApiTokenVariable] = ScopedCluster.TokenOf("reader");

        var kept = (await tool.RunAsync([.. backup, "--allow-inconsistent"])).ShouldSucceed().Json.GetProperty("kept").GetString()!;

        Assert.Contains("consistent as of", (await tool.RunAsync("verify", kept)).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_ends_a_pause_that_would_make_it_reject_writes()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:MaxConcurrentRequests"] = "16" });
        await node.WaitUntilReadyAsync();
        var engine = node.Host.Services.GetRequiredService<RunningNode>().Node;
        var pause = new PauseWrites(new(Session: 1, Number: 1), Prefix: null, engine.Membership.Current.RingDigest);
        await Poll.UntilAsync(async () => await engine.HandleAsync(pause, Deadline.Never, default) is WritesPaused, () => node.Output(20));

        await AdmitAsync(node, count: 12, static key => WriteKey.Linearizable(key, quorum: null, value: null, Condition.None));

        Assert.False(engine.Backups.AreWritesPaused);
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(5, true)]
    [Trait("Tier", "CI")]
    public async Task Page_says_whether_requests_pile_up_at_its_node(int runningCount, bool isBusy)
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:MaxConcurrentRequests"] = "16" });
        await node.WaitUntilReadyAsync();
        using var http = new HttpClient();
        var client = new DaprDynamoClient(http, LongTimeouts.Client with { BaseAddress = node.Address });
        await AdmitAsync(node, runningCount, static key => new ReadKey(key, Quorum: null));

        var page = await client.ListPageAsync<RawJson>(prefix: "", after: "", limit: 1, readsAllReplicas: true, default);

        Assert.Equal(isBusy, page.Coverage!.IsNodeBusy);
    }

    /// <summary>Takes permits for requests that never end.</summary>
    private static async Task AdmitAsync(TestNode node, int count, Func<Key, KeyOperation> operationOf)
    {
        var admission = node.Host.Services.GetRequiredService<AdmissionControl>();
        foreach (var number in Enumerable.Range(0, count))
        {
            var context = new DefaultHttpContext();
            PublicRequest.Attach(context, KeyRights.Unrestricted);
            Assert.NotNull(await admission.EnterAsync(context, Demand.Of(operationOf(Key.FromText($"{number}"))), Deadline.Never));
        }
    }
}
