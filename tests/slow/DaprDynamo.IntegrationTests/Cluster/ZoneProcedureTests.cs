using System.Collections.Concurrent;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Follows the manual's procedure for zones on real processes.</summary>
[Trait("Tier", "Release")]
public sealed class ZoneProcedureTests(ITestOutputHelper output)
{
    private const int KeyCount = 600;
    private const int ClientCount = 4;
    private const int MinRequestsPerStep = 20;

    private readonly int[] _values = new int[KeyCount];
    private readonly ConcurrentQueue<string> _failures = [];
    private readonly int[] _requestsByClient = new int[ClientCount];
    private volatile IReadOnlyList<NodeProcess> _inService = [];

    [Fact]
    public async Task Six_nodes_get_three_zones_and_then_lose_one_without_a_failed_request()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = 6 });
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, cluster.Node("node-1").Address.ToString()));
        _inService = [.. cluster.Nodes];
        await IncrementAllAsync(cluster.Http);
        using var stop = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, ClientCount).Select(client => RunClientAsync(cluster.Http, client, stop.Token)));
        try
        {
            foreach (var (index, node) in cluster.Nodes.ToList().Index())
            {
                await UseNodesAsync(cluster.Nodes.Except([node]));
                (await tool.RunAsync("ok-to-stop", node.Id, "--wait")).ShouldSucceed();
                await node.StopAsync();
                var restarted = cluster.Replace(node, $"--Dynamo:Zone={"abc"[index % 3]}");
                restarted.Start();
                await restarted.WaitUntilReadyAsync();
            }

            await UseNodesAsync(cluster.Nodes);
            await cluster.WaitForStableRingAsync();
            output.WriteLine((await tool.RunAsync("members")).ToString());
            Assert.False((await cluster.Nodes[0].MembersAsync()).Zones!.SurvivesZoneLoss);
            var requestsBefore = _requestsByClient.Sum();
            output.WriteLine((await tool.RunAsync("rebalance")).ShouldSucceed().ToString());
            output.WriteLine($"{_requestsByClient.Sum() - requestsBefore} of {_requestsByClient.Sum()} updates ran during the rebalance.");
            await UseNodesAsync(cluster.Nodes);
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }

        Assert.Empty(_failures);
        var ring = await cluster.Node("node-1").GetAsync<RingResponse>("/admin/ring");
        output.WriteLine(string.Join(", ", ring.Members.Select(member => $"{member.Zone}: {member.ReplicaPartitions}")));
        Assert.All(ring.Members, member => Assert.InRange(member.ReplicaPartitions, 128 * 0.9, 128 * 1.1));

        var lost = ring.Members.Where(member => member.Zone == "a").Select(member => cluster.Node(member.NodeId)).ToList();
        Assert.Equal(2, lost.Count);
        await Task.WhenAll(lost.Select(node => node.KillAsync()));
        _inService = [.. cluster.Nodes.Except(lost)];
        await IncrementAllAsync(cluster.Http);
        Assert.Empty(_failures);
    }

    /// <summary>Changes the nodes in service, and waits until every client has finished its requests to the others.</summary>
    private Task UseNodesAsync(IEnumerable<NodeProcess> nodes)
    {
        _inService = [.. nodes];
        var before = _requestsByClient.ToArray();
        return Poll.UntilAsync(
            () => before.Zip(_requestsByClient).All(pair => pair.Second >= pair.First + MinRequestsPerStep),
            () => "The clients are stuck.");
    }

    private async Task RunClientAsync(HttpClient http, int client, CancellationToken stop)
    {
        // The pace leaves the nodes enough processor time on a small machine.
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var key = client; !stop.IsCancellationRequested; key = (key + ClientCount) % KeyCount)
        {
            await IncrementAsync(http, key);
            Interlocked.Increment(ref _requestsByClient[client]);
            await pace.WaitForNextTickAsync(CancellationToken.None);
        }
    }

    private Task IncrementAllAsync(HttpClient http) => Parallel.ForEachAsync(
        Enumerable.Range(0, KeyCount),
        new ParallelOptions { MaxDegreeOfParallelism = ClientCount },
        async (key, _) => await IncrementAsync(http, key));

    /// <summary>Checks a key's value at one node, and overwrites it at another. No request is retried.</summary>
    private async Task IncrementAsync(HttpClient http, int key)
    {
        var nodes = _inService;
        var value = _values[key];
        if (value > 0)
        {
            using var read = await http.GetAsync(UriAt(key + value, ""));
            var body = await read.Content.ReadAsStringAsync();
            if (!body.Contains($"\"value\":[{value}]", StringComparison.Ordinal))
            {
                _failures.Enqueue($"key-{key} was {value}, but a read returned {read.StatusCode} {body}");
            }
        }

        using var written = await http.PutAsJsonAsync(UriAt(key + value + 1, "?overwrite=true"), new { value = value + 1 });
        _values[key] = value + 1;
        if (!written.IsSuccessStatusCode)
        {
            _failures.Enqueue($"key-{key}: {written.StatusCode} {await written.Content.ReadAsStringAsync()}");
        }

        Uri UriAt(int turn, string query) => new(nodes[turn % nodes.Count].Address, $"/v1/key-{key}{query}");
    }
}
