using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Backups;

/// <summary>A client program in a process of its own, so that it can be asynchronous code. Each request goes to a random node.</summary>
internal sealed class RemoteClient
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly Simulator _simulator;
    private readonly SimulatedCluster _cluster;
    private readonly Random _random;
    private readonly SimulatedProcess _process;

    internal RemoteClient(string name, Simulator simulator, SimulatedCluster cluster, Random random)
    {
        _simulator = simulator;
        _cluster = cluster;
        _random = random;
        _process = new(simulator, name);
        Clock = new SimulatedClock(simulator, _process, new(), originTicks: 0);
    }

    internal TimeProvider Clock { get; }

    internal void Start(Func<Task> program) => _simulator.Schedule(TimeSpan.Zero, _process, () => _ = FailOnErrorAsync(program));

    internal void Kill() => _process.Kill();

    internal Task DelayAsync(TimeSpan mean) => Task.Delay(_random.Exponential(mean) + TimeSpan.FromMilliseconds(1), Clock);

    internal void Trace(string text)
    {
        _simulator.Digest.Add(_simulator.NowTicks);
        _simulator.Digest.Add(text);
        _simulator.Trace.Write(_simulator.NowTicks, _process.Name, $"{text}");
    }

    /// <returns>Null if there was no response.</returns>
    internal Task<T?> CallAsync<T>(Func<StorageNode, Deadline, Task<T?>> serve)
        where T : class
    {
        var response = new TaskCompletionSource<T?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var serving = _cluster.Nodes.Where(static node => node.Engine is { NotServingReason: null }).ToList();
        var node = _random.Pick(serving.Count > 0 ? serving : _cluster.Nodes);
        _simulator.Schedule(Timeout * 1.5, _process, () => response.TrySetResult(null));
        if (node.Process is { } process)
        {
            _simulator.Schedule(_random.BetweenMs(0.05, 0.5), process, () => _ = FailOnErrorAsync(() => ServeAsync(process)));
        }

        return response.Task;

        async Task ServeAsync(SimulatedProcess server)
        {
            if (node.Engine is { NotServingReason: null } engine && node.Process == server)
            {
                using var request = server.BeginRequest();
                var result = await serve(engine, Deadline.After(Timeout, node.Clock!));
                _simulator.Schedule(_random.BetweenMs(0.05, 0.5), _process, () => response.TrySetResult(result));
            }
        }
    }

    private async Task FailOnErrorAsync(Func<Task> run)
    {
        try
        {
            await run();
        }
        catch (Exception failure)
        {
            _simulator.Fail($"{_process.Name}, or its request, threw: {failure}");
        }
    }
}
