using DaprDynamo.Portal.Nodes;

namespace DaprDynamo.Portal.Tests.Components;

internal sealed class FakeStarter : INodeStarter
{
    public IReadOnlyList<string> RunningNodeIdsAndAddresses => [];

    public string NextId => "node-4";

    internal int StartCount { get; private set; }

    /// <summary>Completes when a node has started.</summary>
    internal Task<string> Started { get; init; } = Task.FromResult("node-5");

    public Task<string> StartAsync(string? zone, CancellationToken cancellationToken)
    {
        StartCount++;
        return Started;
    }
}
