using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Testing;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.HostTests.Testing;

public sealed class TestClusterTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    [Trait("Tier", "CI")]
    public async Task Value_expires_when_the_time_advances_by_its_TTL(int nodeCount)
    {
        await using var cluster = await PatientCluster.StartAsync(nodeCount);
        var client = cluster.CreatePatientClient();
        await client.OverwriteAsync("offer", 7, ttl: Hour);
        await client.OverwriteAsync("price", 9);

        await cluster.AdvanceTimeAsync(Hour / 2);
        Assert.True((await client.GetAsync<int>("offer")).Exists);
        await cluster.AdvanceTimeAsync(Hour / 2);
        Assert.False((await client.GetAsync<int>("offer")).Exists);

        await cluster.AdvanceTimeAsync(TimeSpan.FromDays(4000));
        Assert.Equal(["price"], await client.ListAsync("").ToListAsync());
        Assert.True((await client.TryCreateAsync("offer", 8, ValueExpiry.At(cluster.Time.GetUtcNow() + Hour))).Created);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Indexes_of_the_options_exist_again_after_a_reset()
    {
        var options = PatientCluster.CreateOptions(nodeCount: 1);
        options.Indexes.Add(new("devices/", "@.site"));
        await using var cluster = await DaprDynamoTestCluster.StartAsync(options);
        using var admin = new DaprDynamoAdminClient(new SocketsHttpHandler(), timeout: Hour);

        await cluster.ResetAsync();

        var index = Assert.Single((await admin.ReadIndexesAsync(new("node-1", cluster.Nodes[0].Address))).Indexes);
        Assert.Equal(("devices/", "@.site"), (index.Prefix, index.Path));
        options.Indexes.Add(new("devices/", "site"));
        await Assert.ThrowsAsync<ArgumentException>(() => DaprDynamoTestCluster.StartAsync(options));
    }

    // The nodes take a jump of up to one second for drift, and keep their samples of the earlier time.
    [Fact]
    public async Task Small_steps_of_time_add_up()
    {
        await using var cluster = await PatientCluster.StartAsync();
        var client = cluster.CreatePatientClient();
        await client.OverwriteAsync("offer", 7, ttl: TimeSpan.FromSeconds(2));

        await cluster.AdvanceTimeAsync(TimeSpan.FromSeconds(1));
        await cluster.AdvanceTimeAsync(TimeSpan.FromSeconds(1));

        Assert.False((await client.GetAsync<int>("offer")).Exists);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Advancing_the_time_frees_a_lock_and_a_watch_reports_it()
    {
        await using var cluster = await PatientCluster.StartAsync();
        var client = cluster.CreatePatientClient();
        await using var paused = await client.AcquireLockAsync("lock", Hour);
        var position = await client.GetWatchPositionAsync();

        await cluster.AdvanceTimeAsync(Hour * 2);

        await client.WatchAsync("lock", position).FirstAsync(change => change.Kind == KeyChangeKind.Expired).AsTask().WithTimeoutAsync();
        await using var successor = await client.TryAcquireLockAsync("lock", Hour);
        Assert.NotNull(successor);
    }

    [Fact]
    public async Task Siblings_create_a_key_or_replace_its_values()
    {
        await using var cluster = await PatientCluster.StartAsync();
        var client = cluster.CreatePatientClient();

        await cluster.CreateSiblingsAsync("key", [1, 2, 3]);
        Assert.Equal([1, 2, 3], (await client.GetAsync<int>("key")).Siblings.Order());

        await cluster.CreateSiblingsAsync("key", [new { Id = 4 }, new { Id = 5 }], JsonSerializerOptions.Default);
        var siblings = (await client.GetAsync<JsonElement>("key")).Siblings;
        Assert.Equal([4, 5], siblings.Select(each => each.GetProperty("Id").GetInt32()).Order());

        await client.DeleteAsync("key");
        await cluster.CreateSiblingsAsync("key", [6, 7]);
        Assert.Equal([6, 7], (await client.GetAsync<int>("key")).Siblings.Order());
    }

    [Fact]
    public async Task Values_with_the_same_JSON_are_rejected_as_siblings_before_any_write()
    {
        await using var cluster = await PatientCluster.StartAsync(nodeCount: 1);
        var client = cluster.CreatePatientClient();

        await Assert.ThrowsAsync<ArgumentException>("values", () => cluster.CreateSiblingsAsync("key", [1, 1]));
        await Assert.ThrowsAsync<ArgumentException>("values", () => cluster.CreateSiblingsAsync<int[]>("key", [[1], [1]]));
        Assert.False((await client.GetAsync<int>("key")).Exists);

        await cluster.CreateSiblingsAsync("key", [(1, 1), (1, 1), (1, 2)]);
        Assert.Equal([(1, 1), (1, 2)], (await client.GetAsync<(int, int)>("key")).Siblings.Order());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Restarted_node_receives_the_writes_that_it_missed()
    {
        await using var cluster = await PatientCluster.StartAsync();
        var client = cluster.CreatePatientClient();
        await cluster.Nodes[0].StopAsync();
        await client.OverwriteAsync("key", "missed");

        await cluster.Nodes[0].StartAsync();
        await cluster.Nodes[1].StopAsync();
        await cluster.Nodes[2].StopAsync();

        Assert.Equal([true, false, false], cluster.Nodes.Select(node => node.IsRunning));
        Assert.Equal("missed", (await client.GetAsync<string>("key", quorum: 1)).Value);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Data_survives_an_outage_in_which_time_passes()
    {
        await using var cluster = await PatientCluster.StartAsync();
        var client = cluster.CreatePatientClient();
        var kept = await client.OverwriteAsync("kept", 1);
        await client.OverwriteAsync("expired", 2, ttl: Hour);

        await cluster.StopAllAsync();
        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(
            () => cluster.CreateClient(options => options.TimeoutMs = 200).GetAsync<int>("kept"));
        await cluster.AdvanceTimeAsync(Hour);
        await cluster.Nodes[2].StartAsync();
        await cluster.Nodes[0].StartAsync();

        Assert.True((await client.TryReplaceAsync("kept", 3, kept.ETag!)).Replaced);
        Assert.False((await client.GetAsync<int>("expired")).Exists);
    }

    [Fact]
    public async Task Disposed_cluster_cannot_start_again()
    {
        var cluster = await PatientCluster.StartAsync(nodeCount: 1);

        await cluster.DisposeAsync();
        await cluster.DisposeAsync();

        Assert.False(cluster.Nodes[0].IsRunning);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => cluster.StartAllAsync());
    }

    [Fact]
    public async Task Stopped_node_rejects_connections()
    {
        await using var cluster = await PatientCluster.StartAsync(nodeCount: 1);
        await cluster.StopAllAsync();
        using var socket = new TcpClient();

        await Assert.ThrowsAsync<SocketException>(() => socket.ConnectAsync(IPAddress.Loopback, cluster.Nodes[0].Address.Port));
    }

    [Fact]
    public async Task Admin_API_responds_and_requires_the_cluster_token()
    {
        const string token = "the-cluster-token-of-the-test";
        await using var cluster = await DaprDynamoTestCluster.StartAsync(new() { NodeCount = 1, Settings = { ["ClusterToken"] = token } });
        using var http = new HttpClient { BaseAddress = cluster.Nodes[0].Address, Timeout = TestTimeout.Max };

        using var anonymous = await http.GetAsync("/admin/members");
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);

        Assert.Equal(HttpStatusCode.Unauthorized, anonymous.StatusCode);
        Assert.Contains("node-1", await http.GetStringAsync("/admin/members"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("the-api-token-of-the-test")]
    public async Task Helpers_have_all_rights_and_a_named_client_only_its_own(string? apiToken)
    {
        var options = PatientCluster.CreateOptions();
        options.Settings["apitoken"] = apiToken;
        options.Settings["clients:shop:Tokens:0"] = "secret";
        options.Settings["clients:shop:Write:0"] = "cart-";
        await using var cluster = await DaprDynamoTestCluster.StartAsync(options);
        var shop = cluster.CreateClient(client => (client.BearerToken, client.TimeoutMs) = ("secret", LongTimeouts.ClientTimeoutMs));

        await cluster.CreateSiblingsAsync("price", [1, 2]);

        Assert.Equal([1, 2], (await cluster.Client.GetAsync<int>("price")).Siblings.Order());
        Assert.True((await shop.CreateAsync("cart-1", 7)).Created);
        var denied = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => shop.GetAsync<int>("price"));
        Assert.Equal(HttpStatusCode.Forbidden, denied.Status);
    }

    [Fact]
    public async Task Log_callback_receives_the_lines_of_every_node()
    {
        var lines = new ConcurrentQueue<string>();

        await (await DaprDynamoTestCluster.StartAsync(new() { NodeCount = 2, Log = lines.Enqueue })).DisposeAsync();

        await Poll.UntilAsync(
            () => lines.Any(line => line.Contains("node-1", StringComparison.Ordinal))
                && lines.Any(line => line.Contains("node-2", StringComparison.Ordinal)),
            () => string.Join('\n', lines));
    }

    [Theory]
    [InlineData("Seeds:0", typeof(ArgumentException))]
    [InlineData("SecretsPath", typeof(ArgumentException))]
    [InlineData("storage", typeof(ArgumentException))]
    [InlineData("Dynamo:ApiToken", typeof(ArgumentException))]
    [InlineData("ApiTokn", typeof(OptionsValidationException))]
    [InlineData("Replicas", typeof(OptionsValidationException))]
    [InlineData("Clients:shop:Token", typeof(OptionsValidationException))]
    public async Task Unusable_setting_is_rejected_by_name(string name, Type expected)
    {
        var failure = await Assert.ThrowsAsync(
            expected, () => DaprDynamoTestCluster.StartAsync(new() { NodeCount = 2, Settings = { [name] = "0" } }));

        Assert.Contains(name, failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Clients:shop:Token")]
    [InlineData("Clients:shop:Tokens")]
    [InlineData("Clients:shop:Write")]
    public async Task Invalid_client_is_rejected_although_the_nodes_could_run_without_it(string name)
    {
        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => DaprDynamoTestCluster.StartAsync(
            new() { NodeCount = 1, Settings = { ["ApiToken"] = "api", ["ClusterToken"] = "cluster", [name] = "secret" } }));

        Assert.Contains($"{name}'", failure.Message, StringComparison.Ordinal);
    }
}
