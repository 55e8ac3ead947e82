using DaprDynamo.Client;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Tests failover of a typed client that is configured with two nodes, while each node in turn is killed and restarted.</summary>
[Collection(FiveNodes.Name)]
[Trait("Tier", "Release")]
public sealed class ClientFailoverTests(FiveNodes nodes, ITestOutputHelper output) : ClusterTest(nodes, output)
{
    private const int Clients = 8;
    private const int RequestsPerPhase = 400;

    /// <summary>
    /// The maximum number of writes whose outcome may be unknown after one node is killed. It is one per client, because each client has at
    /// most one request in flight, and reads between its writes.
    /// </summary>
    private const int MaxUnknownPerKill = Clients;

    private readonly ITestOutputHelper _output = output;
    private int _succeeded;
    private int _unknown;

    [Fact]
    public async Task Requests_that_are_safe_to_retry_succeed_while_nodes_fail()
    {
        using var http = new HttpClient(new SocketsHttpHandler { ConnectTimeout = TestTimeout.Max });
        var client = new DaprDynamoClient(http, LongTimeouts.Client with { Nodes = [AddressOf(0), AddressOf(1)] });
        var created = await Task.WhenAll(
            NewKeys(Clients).Select(async key => (Key: key, (await client.CreateAsync(key, 0)).Current.Clock)));
        using var stop = new CancellationTokenSource();
        var working = created.Select(start => ReadAndWriteAsync(client, start.Key, start.Clock!, stop.Token)).ToList();

        try
        {
            foreach (var node in Nodes.Cluster.Nodes)
            {
                await WaitForRequestsAsync(working);
                await Nodes.KillAsync(node);
                await WaitForRequestsAsync(working);
                await RestartUnderLightLoadAsync(node);
            }

            await WaitForRequestsAsync(working);
        }
        finally
        {
            await stop.CancelAsync();
        }

        await Task.WhenAll(working);
        _output.WriteLine($"{_succeeded} outcomes are known, {_unknown} are unknown.");
        Assert.InRange(_unknown, 0, MaxUnknownPerKill * Nodes.Cluster.Nodes.Count);
    }

    private Task WaitForRequestsAsync(List<Task> clients)
    {
        var enough = Volatile.Read(ref _succeeded) + RequestsPerPhase;
        return Poll.UntilAsync(
            () =>
            {
                Assert.All(clients, client => Assert.False(client.IsCompleted, $"A client stopped: {client.Exception}"));
                return Volatile.Read(ref _succeeded) >= enough;
            },
            () => $"Only {_succeeded} of {enough} requests succeeded.");
    }

    private string AddressOf(int number) => Nodes.Cluster.Nodes[number].Address.GetLeftPart(UriPartial.Authority);

    /// <summary>Alternately reads and writes a key. Only a write may fail, and only with an unknown outcome, which is counted.</summary>
    private async Task ReadAndWriteAsync(DaprDynamoClient client, string key, string clock, CancellationToken stop)
    {
        for (var number = 1; !stop.IsCancellationRequested; number++)
        {
            await ThrottleAsync();
            try
            {
                if (number % 2 == 0)
                {
                    clock = await client.PutAsync(key, number, clock, cancellationToken: CancellationToken.None);
                }
                else
                {
                    clock = (await client.GetAsync<int>(key, cancellationToken: CancellationToken.None)).Clock!;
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
