using DaprDynamo.Portal.Nodes;

namespace DaprDynamo.Portal.Tests.Components;

internal sealed class FakeStarter : INodeStarter
{
    public IReadOnlyList<string> RunningNodeIdsAndAddresses => [];

    public string NextId => "node-4";

    public Task<string> StartAsync(string? zone, CancellationToken cancellationToken) => Task.FromResult("node-5");
}
