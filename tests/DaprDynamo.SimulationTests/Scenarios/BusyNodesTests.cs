using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// The nodes are so slow that every response exceeds the heartbeat timeout, but not the request timeout. With one of five nodes down, all
/// requests must still succeed through the others.
/// </summary>
public class BusyNodesTests
{
    private static readonly StorageNodeOptions Engine = new();

    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(12);

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [Trait("Tier", "CI")]
    public void Slow_cluster_serves_all_requests_with_one_of_five_nodes_down(int down)
    {
        using var scenario = Scenario.Start(Engine);
        SlowDownAllNodes(scenario);
        scenario.NodeOf($"node-{down}").Crash();

        for (var minutes = 0; minutes < 2; minutes++)
        {
            scenario.Run(TimeSpan.FromSeconds(45));
            ServeAll(scenario);
        }
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Slow_cluster_serves_all_requests_while_each_node_crashes_in_turn()
    {
        using var scenario = Scenario.Start(Engine);
        SlowDownAllNodes(scenario);
        foreach (var node in scenario.Cluster.Nodes)
        {
            node.Crash();
            scenario.Run(TimeSpan.FromSeconds(5));
            ServeAll(scenario);
            node.Start();
            scenario.RunUntil(() => node.Engine is { NotServingReason: null }, $"{node.NodeId} is back");
            ServeAll(scenario);
        }
    }

    /// <summary>Makes a round trip take 1.2 s, which exceeds the heartbeat timeout of 1 s.</summary>
    private static void SlowDownAllNodes(Scenario scenario)
    {
        foreach (var node in scenario.Cluster.Nodes)
        {
            scenario.Cluster.Network.Conditions.AddLatency(node.NodeId, TimeSpan.FromSeconds(0.3));
        }
    }

    private static void ServeAll(Scenario scenario)
    {
        var failures = new List<string>();
        foreach (var node in scenario.Cluster.Nodes.Where(node => node.IsUp))
        {
            foreach (var key in Keys)
            {
                var began = scenario.Now;
                var read = scenario.Execute(node, new ReadKey(key, null));
                Note(read, read.Status is OperationStatus.Found or OperationStatus.NotFound, "get");
                began = scenario.Now;
                var written = scenario.Execute(node, WriteKey.Put(key, null, "1"u8.ToArray(), read.Versions.Context));
                Note(written, written.Status == OperationStatus.Written, "put");

                void Note(OperationResult result, bool isSuccess, string verb)
                {
                    if (!isSuccess)
                    {
                        failures.Add(
                            $"{verb} at {node.NodeId}: {result.Status} after {(scenario.Now - began).TotalMilliseconds:0} ms, "
                                + $"by {result.Coordinator}, {result.Responders.Length} answered");
                    }
                }
            }
        }

        Assert.True(
            failures.Count == 0,
            string.Join(
                '\n', failures.Prepend($"{failures.Count} of {Keys.Count * 2 * scenario.Cluster.Nodes.Count(node => node.IsUp)} failed.")));
    }
}
