using System.Text.RegularExpressions;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>Loses whole clusters of real processes, and recovers them from S3 with the commands of <c>backup.md</c>.</summary>
[Trait("Tier", "Release")]
public sealed partial class RecoveryDrillTests : IAsyncDisposable
{
    private const string Prefix = "shop/";

    // Each test has a server of its own, because the manual names one bucket and prefix.
    private readonly SeaweedServer _s3 = new();
    private int _acknowledgedOrders;

    private static string ScheduledBackup => Assert.Single(ManualShell.CommandsOf("Back up every night"));

    private static List<string> Recovery => ManualShell.CommandsOf("Restore a lost cluster");

    [GeneratedRegex(@"s3://\S+\.backup")]
    private static partial Regex BackupUrl { get; }

    [Fact]
    public async Task Scheduled_backups_under_load_restore_every_key_into_another_size()
    {
        await _s3.EnsureStartedAsync();
        using var shell = new ManualShell(_s3);
        var stable = CreateStableEntries();
        string lastBackup;
        int requiredOrders;
        await using (var lost = await StartClusterAsync(nodes: 3, shell))
        {
            await new EntryWriter(ClientOf(lost), new WriteOptions()).WriteAsync(stable.ToAsyncEnumerable());
            using var stop = new CancellationTokenSource();
            var load = CreateOrdersAsync(ClientOf(lost), stop.Token);
            try
            {
                await shell.RunAsync(ScheduledBackup);
                await KillBackupDuringUploadAsync(shell);
                requiredOrders = Volatile.Read(ref _acknowledgedOrders);
                lastBackup = BackupUrl.Match(await shell.RunAsync(ScheduledBackup)).Value;
            }
            finally
            {
                await stop.CancelAsync();
                await load;
            }

            Assert.Equal(2, (await _s3.ListBackupsAsync(Prefix)).Count);

            // The killed job's upload is still too recent to be distinguished from that of a slow job.
            Assert.Single(await _s3.CountPartsOfUploadsAsync(Prefix));
        }

        // An application and the schedule reach the new cluster before the operator does.
        await using var cluster = await StartClusterAsync(nodes: 2, shell);
        var client = ClientOf(cluster);
        await client.OverwriteAsync("heartbeat", 1);
        await shell.RunAsync(ScheduledBackup);
        foreach (var command in Recovery)
        {
            Assert.Contains(lastBackup, await shell.RunAsync(command, ExitCodes.BadArguments), StringComparison.Ordinal);
            var named = command.Replace("s3://backups/shop", lastBackup, StringComparison.Ordinal);
            await shell.RunAsync(command.Contains(" restore ", StringComparison.Ordinal) ? $"{named} --keep-existing" : named);
        }

        // An order that was created during the last backup may be missing, even if a later one is not.
        var orders = await ReadClusterAsync(client, "orders/");
        var created = Enumerable.Range(0, _acknowledgedOrders).Select(number => TextOf(Order(number))).ToList();
        Assert.NotEqual(0, requiredOrders);
        Assert.Equal(created[..requiredOrders], orders.Take(requiredOrders));
        Assert.Subset(created.ToHashSet(), orders.ToHashSet());
        Assert.True(stable.Select(TextOf).SequenceEqual(await ReadClusterAsync(client, "data/")), "The stable keys differ.");
        Assert.Equal(stable.Count + orders.Count + 1, await client.ListAsync().CountAsync());
    }

    /// <summary>The new scheduler is empty. That suffices here, because the workflow waits for an event, and not for a timer.</summary>
    [Fact]
    public async Task Stopped_Dapr_workflow_resumes_in_the_restored_cluster()
    {
        const int Activities = 20;
        DaprApplication.CheckPrerequisites();
        await _s3.EnsureStartedAsync();
        using var shell = new ManualShell(_s3);
        using var sockets = new TempFolder();
        await using var stateStore = await StateStoreProcess.StartAsync(sockets.Path);
        await using (var lost = await StartClusterAsync(nodes: 3, shell))
        {
            await using (var stopped = await StartApplicationAsync(lost, sockets.Path))
            {
                await RequestUntilAsync(stopped, HttpMethod.Post, $"/fan-outs/drill?activities={Activities}", _ => true);
                await RequestUntilAsync(stopped, HttpMethod.Get, "/fan-outs/drill/is-waiting", body => body == "true");
            }

            await shell.RunAsync(ScheduledBackup);
        }

        await using var cluster = await StartClusterAsync(nodes: 2, shell);
        foreach (var command in Recovery)
        {
            await shell.RunAsync(command);
        }

        await using var resumed = await StartApplicationAsync(cluster, sockets.Path);
        var result = $"{Enumerable.Range(1, Activities).Sum()}";
        await RequestUntilAsync(resumed, HttpMethod.Post, "/fan-outs/drill/finish", body => body == result);
    }

    [Fact]
    public async Task Rclone_recipe_copies_a_backup_that_can_be_copied_back_and_restored()
    {
        Needs.Program("rclone");
        await _s3.EnsureStartedAsync();
        using var shell = new ManualShell(_s3);
        shell.Variables["RCLONE_CONFIG"] = Path.Combine(shell.Folder, "rclone.conf");
        await File.WriteAllTextAsync(shell.Variables["RCLONE_CONFIG"], $"""
            [remote]
            type = s3
            provider = SeaweedFS
            env_auth = false
            access_key_id = {shell.Variables["AWS_ACCESS_KEY_ID"]}
            secret_access_key = {shell.Variables["AWS_SECRET_ACCESS_KEY"]}
            region = {shell.Variables["AWS_REGION"]}
            endpoint = {_s3.Endpoint}
            """);
        await using var node = await TestNode.StartAsync();
        shell.Select(node.Address);
        await shell.RunAsync("mkdir backups && daprdynamo put cart 7");

        await shell.RunAsync(Assert.Single(ManualShell.CommandsOf("Other clouds")));
        await shell.RunAsync("rm -r backups && daprdynamo delete cart");
        await shell.RunAsync("rclone copy remote:backups/shop backups && daprdynamo restore backups");

        Assert.Equal("7", (await shell.RunAsync("daprdynamo get cart")).Trim());
    }

    public ValueTask DisposeAsync() => _s3.DisposeAsync();

    private static DaprDynamoClient ClientOf(NodeCluster cluster) =>
        new(cluster.Http, LongTimeouts.Client with { BaseAddress = cluster.Nodes[1].Address });

    private static Entry Order(int number) => EntryOf($"orders/{number:0000000}", Value($"{number}"));

    /// <summary>The large values come first and do not compress, so a backup has uploaded a part long before it ends.</summary>
    private static List<Entry> CreateStableEntries() =>
    [
        .. Enumerable.Range(0, 40)
            .Select(number => EntryOf($"data/large/{number:00}", Value($"\"{new Random(number).GetHexString(900_000)}\""))),
        .. Numbered("data/small/", count: 3000, valueLength: 100).Select((entry, number) => (number % 10) switch
        {
            0 => entry with { Values = [entry.Values[0] with { ExpiresAt = Tomorrow }] },
            1 => entry with { Values = [entry.Values[0], Value("1", Tomorrow)] },
            _ => entry,
        }),
    ];

    private static async Task<NodeCluster> StartClusterAsync(int nodes, ManualShell shell)
    {
        var cluster = await NodeCluster.StartAsync(new() { Nodes = nodes });
        shell.Select(cluster.Nodes[0].Address);
        return cluster;
    }

    private static Task<DaprApplication> StartApplicationAsync(NodeCluster cluster, string socketsFolder)
    {
        var metadata = $"{{name: nodes, value: '{cluster.Nodes[0].Address}'}}, {DaprApplication.ActorStateStoreEntry}";
        var component = StateSidecar.Component("statestore", "state.daprdynamo", metadata);
        return DaprApplication.StartAsync(["DaprDynamo.ActorApp.dll"], socketsFolder, [component]);
    }

    private static Task RequestUntilAsync(DaprApplication app, HttpMethod method, string path, Func<string, bool> isExpected) =>
        Poll.UntilAsync(
            async () =>
            {
                using var request = new HttpRequestMessage(method, path);
                using var response = await app.Http.SendAsync(request);
                return response.IsSuccessStatusCode && isExpected(await response.Content.ReadAsStringAsync());
            },
            app.Output);

    private async Task CreateOrdersAsync(DaprDynamoClient client, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await client.OverwriteAsync(Order(_acknowledgedOrders).Key, _acknowledgedOrders, cancellationToken: CancellationToken.None);
            Interlocked.Increment(ref _acknowledgedOrders);
        }
    }

    private async Task KillBackupDuringUploadAsync(ManualShell shell)
    {
        var before = await _s3.ListBackupsAsync(Prefix);

        // Without temporary space, the backup uploads while it scans. At this rate, the small keys then take minutes.
        await using var killed = shell.Start($"TMPDIR=missing {ScheduledBackup} --allow-inconsistent --rate 20");
        await Poll.UntilAsync(async () => await _s3.CountPartsOfUploadsAsync(Prefix) is [> 0], killed.Output.ToString);
        await killed.KillAsync();

        Assert.Equal(before, await _s3.ListBackupsAsync(Prefix));
        Assert.Single(await _s3.CountPartsOfUploadsAsync(Prefix));
    }
}
