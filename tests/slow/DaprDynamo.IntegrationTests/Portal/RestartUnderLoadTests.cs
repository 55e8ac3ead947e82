using System.Collections.Concurrent;
using System.Security.Claims;
using DaprDynamo.Client;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Restarts;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.IntegrationTests.Portal;

/// <summary>
/// Plays an operator who restarts each of five node processes the moment that the portal allows it, while the typed client is in use. Nodes
/// and client have their default timeouts.
/// </summary>
[Trait("Tier", "Release")]
public sealed class RestartUnderLoadTests(ITestOutputHelper output)
{
    private const int NodeCount = 5;
    private const int Workers = 4;

    private static readonly string[] ListedKeys = [.. Enumerable.Range(10, 40).Select(number => $"listed/{number}")];

    private readonly ConcurrentQueue<string> _failures = [];
    private int _requests;
    private volatile bool _isLoadStopped;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Guided_restart_of_five_nodes_fails_no_request_of_the_typed_client(bool isKilled)
    {
        Needs.Unix("it stops the nodes with SIGTERM");
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = NodeCount, UsesProductTimeouts = true });
        var seed = cluster.Nodes[0].Address.GetLeftPart(UriPartial.Authority);
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={seed}"], usesProductTimeouts: true);
        var guide = portal.Host.Services.GetRequiredService<RestartGuide>();
        var live = portal.Host.Services.GetRequiredService<LiveCluster>();
        await Poll.UntilAsync(() => live.Current.ReachableNodes.Count() == NodeCount, () => portal.Output(20));
        using var http = new HttpClient();
        var client = new DaprDynamoClient(http, new DaprDynamoClientOptions { Nodes = [seed] });
        foreach (var key in ListedKeys)
        {
            await client.OverwriteAsync(key, 0);
        }

        // An unconditional write is never resent, so it can fail if its node is killed. It must succeed across a graceful stop.
        var load = Task.WhenAll(
            Enumerable.Range(0, Workers).Select(worker => RunWorkerAsync(client, worker, writesUnconditionally: !isKilled)));
        try
        {
            var user = new ClaimsIdentity([new(ClaimTypes.Name, "ann"), new(ClaimTypes.Role, AccessSetup.OperatorRole)], "test");
            Assert.Null(await guide.StartAsync(new ClaimsPrincipal(user), [.. cluster.Nodes.Select(node => node.Id)]));
            foreach (var node in cluster.Nodes)
            {
                await Poll.UntilAsync(
                    () => guide.Current!.CurrentNode is { Stage: RestartStage.MayStop } offered && offered.NodeId == node.Id, Describe);
                await (isKilled ? node.KillAsync() : node.StopAsync());

                // Keep the node down for some requests, so that it has writes to catch up on.
                var target = Volatile.Read(ref _requests) + 200;
                await Poll.UntilAsync(() => Volatile.Read(ref _requests) >= target, Describe, progress: () => Volatile.Read(ref _requests));
                node.Start();
            }

            await Poll.UntilAsync(() => guide.Current!.Outcome is not null, Describe);
        }
        finally
        {
            _isLoadStopped = true;
            await load;
        }

        output.WriteLine($"{_requests} requests, {_failures.Count} failures.");
        Assert.Equal((RestartOutcome.Done, NodeCount), (guide.Current!.Outcome, guide.Current.RestartedCount));
        Assert.True(_failures.IsEmpty, Describe());

        string Describe() => $"{guide.Current?.CurrentNode}\n{string.Join('\n', _failures.Take(10))}\n{cluster.Output(linesOfEach: 10)}";
    }

    private async Task RunWorkerAsync(DaprDynamoClient client, int worker, bool writesUnconditionally)
    {
        for (var round = 0; !_isLoadStopped; round++)
        {
            try
            {
                await SendRequestsAsync(client, $"load/{worker}/{round}", writesUnconditionally);
            }
            catch (Exception failure) when (failure is DaprDynamoException or Xunit.Sdk.XunitException or InvalidOperationException)
            {
                _failures.Enqueue($"{DateTimeOffset.Now:HH:mm:ss.fff} {failure}");
            }
        }
    }

    private async Task SendRequestsAsync(DaprDynamoClient client, string key, bool writesUnconditionally)
    {
        var created = await CountAsync(client.TryCreateAsync(key, 1));
        Assert.True(created.Created);
        Assert.True((await CountAsync(client.TryReplaceAsync(key, 2, created.Current.ETag!, ttl: TimeSpan.FromHours(1)))).Replaced);
        Assert.Equal(2, (await CountAsync(client.GetAsync<int>(key, ReadConsistency.Strong))).Value);
        Assert.True((await CountAsync(client.GetAsync<int>(ListedKeys[Volatile.Read(ref _requests) % ListedKeys.Length]))).Exists);
        Assert.Equal(ListedKeys, await CountAsync(client.ListAsync("listed/").ToListAsync().AsTask()));
        if (writesUnconditionally)
        {
            Assert.True((await CountAsync(client.CreateAsync($"{key}/unconditional", 1))).Created);
        }
    }

    private Task<T> CountAsync<T>(Task<T> request)
    {
        Interlocked.Increment(ref _requests);
        return request;
    }
}
