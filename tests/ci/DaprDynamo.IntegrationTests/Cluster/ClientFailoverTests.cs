using DaprDynamo.Client;
using Xunit;
using Xunit.Abstractions;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Tests failover of a typed client that is configured with two nodes, while each node in turn is killed and restarted.</summary>
[Collection(FiveNodes.Name)]
public sealed class ClientFailoverTests(FiveNodes nodes, ITestOutputHelper output) : ClusterTest(nodes, output)
{
    private const int Clients = 8;
    private const int Requests = 10_000;

    /// <summary>
    /// The maximum number of writes whose outcome may be unknown after one node is killed. It is one per client, because each client has at
    /// most one request in flight, and reads between its writes. The limit is per kill, because the number of kills depends on the
    /// machine's speed.
    /// </summary>
    private const int MaxUnknownPerKill = Clients;

    private readonly ITestOutputHelper _output = output;
    private int _succeeded;
    private int _unknown;

    [Fact]
    public async Task Requests_that_are_safe_to_retry_succeed_while_nodes_fail()
    {
        using var http = new HttpClient(new SocketsHttpHandler { ConnectTimeout = TestTimeout.Max });
        var client = new DaprDynamoClient(
            http, new DaprDynamoClientOptions { Nodes = [AddressOf(0), AddressOf(1)], TimeoutMs = (int)TestTimeout.Max.TotalMilliseconds });
        var created = await Task.WhenAll(
            NewKeys(Clients).Select(async key => (Key: key, (await client.CreateAsync(key, 0)).Current.Clock)));
        var working = Task.WhenAll(created.Select(start => ReadAndWriteAsync(client, start.Key, start.Clock!)));

        var kills = 0;
        for (; !working.IsCompleted || kills < 2; kills++)
        {
            var node = Nodes.Cluster.Nodes[kills % Nodes.Cluster.Nodes.Count];
            await Nodes.KillAsync(node);
            await node.RestartAsync();
        }

        await working;
        _output.WriteLine($"{kills} kills: {_succeeded} outcomes are known, {_unknown} are unknown.");
        Assert.Equal(Requests, _succeeded + _unknown);
        Assert.InRange(_unknown, 0, MaxUnknownPerKill * kills);
    }

    private string AddressOf(int number) => Nodes.Cluster.Nodes[number].Address.GetLeftPart(UriPartial.Authority);

    /// <summary>Alternately reads and writes a key. Only a write may fail, and only with an unknown outcome, which is counted.</summary>
    private async Task ReadAndWriteAsync(DaprDynamoClient client, string key, string clock)
    {
        for (var number = 1; number <= Requests / Clients; number++)
        {
            try
            {
                if (number % 2 == 0)
                {
                    clock = await client.PutAsync(key, number, clock);
                }
                else
                {
                    clock = (await client.GetAsync<int>(key)).Clock!;
                }

                Interlocked.Increment(ref _succeeded);
            }
            catch (Exception unknown) when (
                number % 2 == 0 && unknown is DaprDynamoUnavailableException { WasNeverSent: false } or QuorumNotReachedException)
            {
                Interlocked.Increment(ref _unknown);
            }
        }
    }
}
