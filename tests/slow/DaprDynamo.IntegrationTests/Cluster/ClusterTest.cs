using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Base class of tests that kill nodes. It starts all nodes before each test, and adds their logs to the test's output.</summary>
public abstract class ClusterTest(FiveNodes nodes, ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly TimeSpan ThrottleDelay = TimeSpan.FromMilliseconds(500);

    private volatile bool _isRestarting;

    /// <summary>The shared cluster, including nodes that are currently stopped.</summary>
    protected FiveNodes Nodes => nodes;

    /// <summary>Generates keys that no other test has used.</summary>
    protected static IReadOnlyList<string> NewKeys(int count)
    {
        var prefix = Guid.NewGuid().ToString("n");
        return [.. Enumerable.Range(0, count).Select(number => $"{prefix}/{number}")];
    }

    /// <summary>
    /// Returns an API client for the running node whose index is <paramref name="number"/> modulo the number of running nodes.
    /// </summary>
    protected KeyApi AnyApi(int number) => nodes.ApiOf(nodes.Running[number % nodes.Running.Count]);

    /// <summary>
    /// Creates each key with its index as the value, spreading the requests over the running nodes. Returns each key's causal context.
    /// </summary>
    protected Task<string[]> CreateAllAsync(IReadOnlyList<string> keys) =>
        ForEachKeyAsync(keys, async (key, number) => (await AnyApi(number).PostAsync(key, $"{number}")).ShouldBeJson(201).Clock);

    /// <summary>Asserts that every running node returns the expected value for every key.</summary>
    protected async Task EveryNodeShouldReadAsync(IReadOnlyList<string> keys, Func<int, string> value)
    {
        foreach (var node in nodes.Running)
        {
            var api = nodes.ApiOf(node);
            await ForEachKeyAsync(keys, async (key, number) => (await api.GetAsync(key)).ShouldHaveValues(value(number)));
        }
    }

    /// <summary>Calls <paramref name="work"/> with each key and its index, eight at a time, and returns the results in key order.</summary>
    protected static async Task<T[]> ForEachKeyAsync<T>(IReadOnlyList<string> keys, Func<string, int, Task<T>> work)
    {
        ArgumentNullException.ThrowIfNull(keys);
        var results = new T[keys.Count];
        await Parallel.ForEachAsync(
            Enumerable.Range(0, keys.Count),
            new ParallelOptions { MaxDegreeOfParallelism = 8 },
            async (number, _) => results[number] = await work(keys[number], number));
        return results;
    }

    /// <summary>
    /// Restarts a node, and slows down the clients that call <see cref="ThrottleAsync"/> until it is ready. At full speed, they would take
    /// most of the processor time that the node needs to start.
    /// </summary>
    protected async Task RestartUnderLightLoadAsync(NodeProcess node)
    {
        _isRestarting = true;
        await node.RestartAsync();
        _isRestarting = false;
    }

    protected Task ThrottleAsync() => _isRestarting ? Task.Delay(ThrottleDelay) : Task.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => await nodes.StartAllAsync();

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        output.WriteLine(nodes.Output(linesOfEach: 40));
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }
}
