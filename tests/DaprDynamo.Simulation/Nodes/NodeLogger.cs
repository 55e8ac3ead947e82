using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Simulation.Time;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Simulation.Nodes;

/// <summary>Writes an engine's log to the run's trace. A logged error fails the seed, unless a disk fault caused it.</summary>
internal sealed class NodeLogger(Simulator simulator, string nodeId) : ILogger<StorageNode>
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        simulator.RequireSimulationThread("a log entry");
        simulator.Digest.Add(simulator.NowTicks);
        simulator.Digest.Add((int)logLevel);
        simulator.Digest.Add(nodeId);
        simulator.Trace.Write(simulator.NowTicks, nodeId, $"log {logLevel}: {formatter(state, exception)} {exception?.Message ?? ""}");
        var isExpected = simulator.ExpectedErrorText is { } text && formatter(state, exception).Contains(text, StringComparison.Ordinal);
        if (logLevel >= LogLevel.Error && exception is not StoreException && !isExpected)
        {
            simulator.Fail($"{nodeId} logged an error: {formatter(state, exception)} {exception}");
        }
    }
}
