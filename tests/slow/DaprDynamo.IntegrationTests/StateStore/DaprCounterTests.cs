using System.Collections.Concurrent;
using System.Net;
using Dapr;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>Eight clients increment one counter by ETag through a real sidecar, while each node and the state store are killed.</summary>
[Trait("Tier", "Release")]
public sealed class DaprCounterTests(DaprStateFixture dapr, ITestOutputHelper output) : IClassFixture<DaprStateFixture>
{
    private const string Key = "counter";
    private const int Clients = 8;
    private const int IncrementsPerStep = 40;

    private static readonly TimeSpan DelayAfterFailure = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentBag<int> _acknowledged = [];
    private int _unknownOutcomes;

    [Fact]
    public async Task No_acknowledged_increment_is_lost_while_processes_are_killed()
    {
        using var stop = new CancellationTokenSource();
        var clients = Task.WhenAll(
            Enumerable.Range(0, Clients).Select(number => IncrementAsync(dapr.Api(number % 2 == 0 ? "HTTP" : "SDK"), stop.Token)));
        try
        {
            foreach (var node in dapr.Cluster.Nodes)
            {
                await WaitForProgressAsync();
                await node.KillAsync();
                await WaitForProgressAsync();
                await dapr.KillAndRestartStateStoreAsync();
                await WaitForProgressAsync();
                await dapr.Cluster.StartAllAsync();
            }

            await WaitForProgressAsync();
        }
        finally
        {
            await stop.CancelAsync();
            await clients;
        }

        var final = (await dapr.Api("HTTP").GetAsync(Key)).Value!.Value;
        output.WriteLine($"Counter {final}, acknowledged {_acknowledged.Count}, unknown outcomes {_unknownOutcomes}");

        // Two acknowledged writes of one number would mean that one of them was lost.
        Assert.Distinct(_acknowledged);
        Assert.InRange(final, _acknowledged.Max(), _acknowledged.Count + _unknownOutcomes);
    }

    private Task WaitForProgressAsync()
    {
        var goal = _acknowledged.Count + IncrementsPerStep;
        return Poll.UntilAsync(
            () => _acknowledged.Count >= goal,
            () => $"The counter is stuck.\n{dapr.Cluster.Output(20)}",
            progress: () => _acknowledged.Count);
    }

    private async Task IncrementAsync(IStateApi api, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var isAvailable = await TryIncrementAsync(api);
            if (!isAvailable)
            {
                await Task.Delay(DelayAfterFailure, CancellationToken.None);
            }
        }
    }

    /// <returns>False if the read or the write failed for a reason other than an ETag mismatch.</returns>
    private async Task<bool> TryIncrementAsync(IStateApi api)
    {
        (int? Value, string ETag) read;
        try
        {
            read = await api.GetAsync(Key);
        }
        catch (Exception failure) when (failure is HttpRequestException or DaprException)
        {
            return false;
        }

        var next = (read.Value ?? 0) + 1;
        switch (await api.SetAsync(Key, next, read.ETag, firstWrite: true))
        {
            case HttpStatusCode.NoContent:
                _acknowledged.Add(next);
                return true;
            case HttpStatusCode.Conflict:
                return true;
            case HttpStatusCode.ServiceUnavailable:
                return false;
            default:
                Interlocked.Increment(ref _unknownOutcomes);
                return false;
        }
    }
}
