using System.Globalization;
using DaprDynamo.Client;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>
/// Many clients send conditional writes while nodes are killed and restarted. Of the writes that expect the same version, only one may
/// succeed. Patches run beside them.
/// </summary>
[Collection(FiveNodes.Name)]
[Trait("Tier", "Release")]
public sealed class ConditionalWriteTests(FiveNodes nodes, ITestOutputHelper output) : ClusterTest(nodes, output)
{
    private const int Clients = 16;
    private const int Increments = 400;

    private readonly ITestOutputHelper _output = output;
    private int _acknowledged;
    private int _unknown;

    [Fact]
    public async Task Counter_includes_every_acknowledged_increment_despite_node_failures()
    {
        var key = NewKeys(1)[0];
        (await AnyApi(0).PostAsync(key, "0")).ShouldBeJson(201);
        using var stop = new CancellationTokenSource();
        var counting = Task.WhenAll(
            Enumerable.Range(0, Clients).Select(client => IncrementRepeatedlyAsync(key, new Random(TestSeed.Value + client), stop.Token)));

        try
        {
            var patches = new PatchLoad(CreateClient(Nodes.Cluster.Http, new(TestSeed.Value)), $"{key}/") { ThrottleAsync = ThrottleAsync };
            await patches.RunDuringAsync(() => KillEachNodeAsync(counting));
            await WaitForIncrementsAsync(Increments, counting);
        }
        finally
        {
            await stop.CancelAsync();
        }

        await counting;

        _output.WriteLine($"{_acknowledged} increments were acknowledged, and {_unknown} have an unknown outcome.");
        var counter = int.Parse(
            (await AnyApi(1).GetAsync(key, "?consistency=strong")).ShouldBeJson(200).Values.Single(), CultureInfo.InvariantCulture);
        Assert.InRange(counter, _acknowledged, _acknowledged + _unknown);
    }

    [Fact]
    public async Task Exactly_one_of_two_concurrent_conditional_creates_succeeds()
    {
        var statuses = await ForEachKeyAsync(NewKeys(200), async (key, number) =>
        {
            var responses = await Task.WhenAll(CreateAsync(AnyApi(number), key, "1"), CreateAsync(AnyApi(number + 1), key, "2"));
            return string.Join(' ', responses.Select(response => response.Status).Order());
        });

        Assert.Equal("201 412", Assert.Single(statuses.Distinct()));
    }

    private static Task<ApiTestResponse> CreateAsync(KeyApi api, string key, string value) =>
        api.SendAsync(HttpMethod.Post, KeyApi.PathOf(key), $$"""{"value":{{value}}}""", ("If-None-Match", "*"));

    private async Task KillEachNodeAsync(Task counting)
    {
        foreach (var node in Nodes.Cluster.Nodes)
        {
            await WaitForIncrementsAsync(Volatile.Read(ref _acknowledged) + 2 * Clients, counting);
            await Nodes.KillAsync(node);
            await WaitForIncrementsAsync(Volatile.Read(ref _acknowledged) + Clients, counting);
            await RestartUnderLightLoadAsync(node);
        }
    }

    private DaprDynamoClient CreateClient(HttpClient http, Random random) => new(http, new DaprDynamoClientOptions
    {
        Nodes = [.. Nodes.Cluster.Nodes.Select(static node => node.Address.GetLeftPart(UriPartial.Authority)).OrderBy(_ => random.Next())],
        TimeoutMs = LongTimeouts.ClientTimeoutMs,
    });

    private Task WaitForIncrementsAsync(int minAcknowledged, Task counting) => Poll.UntilAsync(
        () =>
        {
            if (Volatile.Read(ref _acknowledged) >= minAcknowledged)
            {
                return true;
            }

            return counting.IsCompleted ? throw new InvalidOperationException($"The clients stopped: {counting.Exception}") : false;
        },
        () => $"Only {_acknowledged} increments were acknowledged.",
        progress: () => Volatile.Read(ref _acknowledged));

    /// <summary>Increments the counter until cancelled, and counts the acknowledged increments and those with an unknown outcome.</summary>
    private async Task IncrementRepeatedlyAsync(string key, Random random, CancellationToken stop)
    {
        using var http = new HttpClient(new SocketsHttpHandler());
        var client = CreateClient(http, random);
        while (!stop.IsCancellationRequested)
        {
            await ThrottleAsync();
            try
            {
                // Never cancel an update in flight, because its outcome would be unknown.
                await client.UpdateAsync<int>(key, values => values.Single() + 1, cancellationToken: CancellationToken.None);
                Interlocked.Increment(ref _acknowledged);
            }
            catch (DaprDynamoOverloadedException)
            {
                // Do not count this update: one that is rejected for overload has no effect.
            }
            catch (DaprDynamoException failure) when (failure is QuorumNotReachedException or DaprDynamoUnavailableException)
            {
                Interlocked.Increment(ref _unknown);
            }
        }
    }
}
