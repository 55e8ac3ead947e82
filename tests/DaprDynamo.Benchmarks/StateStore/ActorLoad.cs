using System.Diagnostics;
using DaprDynamo.Benchmarks.Load;

namespace DaprDynamo.Benchmarks.StateStore;

/// <summary>What the <c>actors</c> benchmark can measure.</summary>
internal enum ActorWorkload
{
    /// <summary>Actor turns that write one key.</summary>
    OneKey,

    /// <summary>Actor turns that write three keys.</summary>
    ThreeKeys,

    /// <summary>The steps of workflows that run ten activities sequentially.</summary>
    Steps,

    /// <summary>Status queries of completed workflows with about 155 events.</summary>
    Status,

    /// <summary>Purges of completed workflows with ten activities.</summary>
    Purges,
}

/// <summary>Sends the requests of the <c>actors</c> benchmark to several stores, which take turns.</summary>
internal sealed class ActorLoad(IReadOnlyList<ActorStore> stores, int connections)
{
    private const int StepsPerWorkflow = 10;

    // Each activity adds three events, and the start and the end add a few.
    private const int StepsOfQueriedWorkflow = 50;

    // A purge uses up a workflow, which takes far longer to create, so the duration sets the number of purges instead of their time.
    private const int PurgesPerConnectionAndSecond = 1;

    private bool _hasQueriedWorkflows;

    /// <summary>Returns the name of a workload's unit, and how many units one request has.</summary>
    public static (string Name, int PerRequest) UnitOf(ActorWorkload workload) => workload switch
    {
        ActorWorkload.OneKey => ("actor turn that writes 1 key", 1),
        ActorWorkload.ThreeKeys => ("actor turn that writes 3 keys", 1),
        ActorWorkload.Steps => ("workflow step", StepsPerWorkflow),
        ActorWorkload.Status => ("status query of about 155 events", 1),
        _ => ($"purge of {StepsPerWorkflow} steps", 1),
    };

    /// <summary>Creates the workflows that one call of <see cref="SendAsync"/> with the same arguments needs.</summary>
    public async Task PrepareAsync(ActorWorkload workload, TimeSpan duration)
    {
        // Each connection queries its own workflow, because a store could share the work of concurrent reads of one key.
        if (workload == ActorWorkload.Status && !_hasQueriedWorkflows)
        {
            await CreateWorkflowsAsync("queried", StepsOfQueriedWorkflow);
            _hasQueriedWorkflows = true;
        }

        foreach (var name in workload == ActorWorkload.Purges ? PurgedNames(duration) : [])
        {
            await CreateWorkflowsAsync(name, StepsPerWorkflow);
        }
    }

    /// <summary>Sends a workload's requests, and returns the statistics of each store.</summary>
    public Task<IReadOnlyList<RequestStatistics>> SendAsync(ActorWorkload workload, TimeSpan duration) => workload switch
    {
        ActorWorkload.OneKey => SendForAsync(duration, static client => $"/counters/one-{client}?keys=1"),
        ActorWorkload.ThreeKeys => SendForAsync(duration, static client => $"/counters/three-{client}?keys=3"),
        ActorWorkload.Steps => SendForAsync(duration, static _ => $"/sequences?activities={StepsPerWorkflow}"),
        ActorWorkload.Status => SendForAsync(duration, static client => $"/histories/queried-{client}/status"),
        _ => PurgeAsync(duration),
    };

    private static IEnumerable<string> PurgedNames(TimeSpan duration) =>
        Enumerable.Range(0, (int)duration.TotalSeconds * PurgesPerConnectionAndSecond).Select(static round => $"purged-{round}");

    private async Task CreateWorkflowsAsync(string name, int steps)
    {
        foreach (var store in stores)
        {
            var result = await SendOnceAsync(store, client => $"/histories/{name}-{client}?activities={steps}");
            if (result.Failures > 0)
            {
                throw new InvalidOperationException($"Workflows on {store.Name} failed: {result}\n{store.Application.Output()}");
            }
        }
    }

    private async Task<IReadOnlyList<RequestStatistics>> PurgeAsync(TimeSpan duration)
    {
        var turns = stores.Select(static _ => new List<RequestStatistics>()).ToList();
        foreach (var name in PurgedNames(duration))
        {
            foreach (var (index, store) in stores.Index())
            {
                turns[index].Add(await SendOnceAsync(store, client => $"/histories/{name}-{client}/purge"));
            }
        }

        return turns.ConvertAll(RequestStatistics.Combine);
    }

    private Task<IReadOnlyList<RequestStatistics>> SendForAsync(TimeSpan duration, Func<int, string> pathOf)
    {
        Func<TimeSpan, Task<RequestStatistics>> LoadOf(ActorStore store) =>
            turn => RecordAsync(store, pathOf, send => SteadyLoad.SendAsync(connections, rate: null, turn, send));
        return InterleavedLoad.MeasureAsync([.. stores.Select(LoadOf)], duration);
    }

    private Task<RequestStatistics> SendOnceAsync(ActorStore store, Func<int, string> pathOf) =>
        RecordAsync(store, pathOf, send => Task.WhenAll(Enumerable.Range(0, connections).Select(send)));

    /// <param name="runAsync">Calls its argument for each request, with the number of the connection.</param>
    private async Task<RequestStatistics> RecordAsync(ActorStore store, Func<int, string> pathOf, Func<Func<int, Task>, Task> runAsync)
    {
        var statistics = new RequestStatistics();
        var latencies = Enumerable.Range(0, connections).Select(_ => statistics.CreateLatencyList()).ToList();
        await runAsync(async client =>
        {
            var sentAt = Stopwatch.GetTimestamp();
            using var response = await store.Application.Http.PostAsync(pathOf(client), content: null);
            statistics.RecordStatus((int)response.StatusCode);
            latencies[client].Add(Stopwatch.GetTimestamp() - sentAt);
        });
        statistics.Stop();
        return statistics;
    }
}
