using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Follows each procedure of the manual under load. No read may fail or be stale, and no acknowledged write may be lost.</summary>
[Trait("Tier", "Release")]
public sealed class ProcedureTests(ITestOutputHelper output)
{
    private const int KeyCount = 1_000;

    private static readonly NodeClusterOptions ThreeNodes = new();

    [Theory]
    [InlineData("Restart a node", false)]
    [InlineData("Restart a node", true)]
    [InlineData("Replace a volume", false)]
    [InlineData("Replace a volume", true)]
    public async Task Documented_rolling_restart_or_volume_replacement_loses_no_write(string heading, bool reliesOnReadinessAlone)
    {
        await using var cluster = await NodeCluster.StartAsync(ThreeNodes);

        await RunUnderLoadAsync(
            cluster, new DocumentedProcedure(heading) { ReliesOnReadinessAlone = reliesOnReadinessAlone }, cluster.Nodes);
    }

    [Fact]
    public async Task Rolling_upgrade_from_the_previous_release_loses_no_write()
    {
        var program = await ReleasedNode.GetAsync(Release.Previous);
        await using var cluster = await NodeCluster.StartAsync(ThreeNodes with { Program = program });

        // Install the current release, which each node runs from its next start.
        foreach (var node in cluster.Nodes)
        {
            node.Program = NodeClusterOptions.CurrentNodeProgram;
        }

        await RunUnderLoadAsync(cluster, new DocumentedProcedure("Restart a node"), cluster.Nodes);

        Assert.NotNull((await cluster.Nodes[0].MembersAsync()).Upgrade);
    }

    [Fact]
    public async Task Scaling_down_from_five_nodes_to_three_loses_no_write()
    {
        await using var cluster = await NodeCluster.StartAsync(ThreeNodes with { Nodes = 5 });

        await RunUnderLoadAsync(cluster, new DocumentedProcedure("Scale down"), [cluster.Node("node-5"), cluster.Node("node-4")]);

        Assert.Equal(3, cluster.Nodes.Count(node => node.IsRunning));
    }

    private async Task RunUnderLoadAsync(NodeCluster cluster, DocumentedProcedure procedure, IReadOnlyList<NodeProcess> nodes)
    {
        var keys = Enumerable.Range(0, KeyCount).Select(number => $"key-{number}").ToList();
        var load = new SteadyLoad(node => new KeyApi(cluster.Http, node.Address), keys, writers: 8, readers: 4);
        load.BeginPhase("loading", cluster.Nodes);
        await load.CreateKeysAsync();
        using var stop = new CancellationTokenSource();
        var running = load.RunAsync(stop.Token);
        try
        {
            foreach (var node in nodes)
            {
                List<NodeProcess> others = [.. cluster.Nodes.Where(other => other != node && other.IsRunning)];
                load.BeginPhase(node.Id, others, transitioning: node);

                // Wait for a few more writes, so that requests that were already routed to this node complete before it stops.
                await load.WaitForWritesAsync(8);
                await procedure.RunAsync(node, contact: others[0]);
            }

            load.BeginPhase("afterwards", [.. cluster.Nodes.Where(node => node.IsRunning)]);
            await load.WaitForWritesAsync(20);
        }
        finally
        {
            await stop.CancelAsync();
            await running;
            output.WriteLine($"{load.Report()}\n{cluster.Output(linesOfEach: 20)}");
        }

        Assert.Empty(load.FailedReads);
        Assert.Empty(await load.FindLostWritesAsync());
    }
}
