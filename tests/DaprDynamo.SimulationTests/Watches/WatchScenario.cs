using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Watches;

/// <summary>Steps that the simulated watch tests share.</summary>
internal static class WatchScenario
{
    internal static ChangeReader Watch(this Scenario scenario, SimulatedNode at, string? prefix = null, ChangePosition? from = null) =>
        scenario.Invoke(at, node => ChangeReader.OpenAsync(node.Engine!, prefix, from));

    internal static ChangePosition PositionAt(this Scenario scenario, SimulatedNode at) =>
        scenario.Invoke(at, static node => node.Engine!.Watches.ReadChangePositionAsync(CancellationToken.None));

    internal static void RunSeconds(this Scenario scenario, double seconds) => scenario.Run(TimeSpan.FromSeconds(seconds));

    /// <summary>Reads a key and overwrites the versions found. With a TTL of 0 the value never expires.</summary>
    internal static void Write(this Scenario scenario, SimulatedNode at, Key key, string value = "1", int ttlSeconds = 0)
    {
        var seen = scenario.Execute(at, new ReadKey(key, null)).CausalContext;
        var put = WriteKey.Put(key, null, Encoding.UTF8.GetBytes(value), seen) with { ExpiresAtMs = ExpiryAt(at, ttlSeconds) };
        Assert.Equal(OperationStatus.Written, scenario.Execute(at, put).Status);
    }

    internal static void WriteAll(this Scenario scenario, SimulatedNode at, IEnumerable<Key> keys, string value = "1", int ttlSeconds = 0)
    {
        foreach (var key in keys)
        {
            scenario.Write(at, key, value, ttlSeconds);
        }
    }

    internal static void Renew(this Scenario scenario, SimulatedNode at, Key key, int ttlSeconds) =>
        Assert.Equal(
            OperationStatus.Found, scenario.Execute(at, new ReadKey(key, null) { ExtendExpiryToMs = ExpiryAt(at, ttlSeconds) }).Status);

    /// <summary>Shuts a node down gracefully, starts it again, and waits until it serves clients.</summary>
    internal static void RestartGracefully(this Scenario scenario, SimulatedNode node, double downSeconds = 0)
    {
        scenario.StopGracefully(node);
        scenario.RestartAfterCrash(node, downSeconds);
    }

    internal static void StopGracefully(this Scenario scenario, SimulatedNode node)
    {
        var hasStopped = false;
        node.StopGracefully(() => hasStopped = true);
        scenario.RunUntil(() => hasStopped, $"{node.NodeId} has stopped");
        node.Crash();
    }

    internal static void RestartAfterCrash(this Scenario scenario, SimulatedNode node, double downSeconds = 0)
    {
        node.Crash();
        scenario.RunSeconds(downSeconds);
        node.Start();
        scenario.RunUntil(() => node.Engine is { NotServingReason: null }, $"{node.NodeId} serves clients again");
    }

    /// <summary>Runs until the last event of each key has the ETag that all its replicas report.</summary>
    internal static void RunUntilEmitted(this Scenario scenario, ChangeReader reader, IEnumerable<Key> keys)
    {
        foreach (var key in keys)
        {
            var at = scenario.Cluster.Nodes.First(static node => node.IsUp);
            var tag = RecordTag.Of(scenario.Execute(at, new ReadKey(key, 3)).Versions);
            scenario.RunUntil(() => reader.EventsFor(key) is [.., var last] && last.Tag == tag, $"the newest state of {key} is emitted");
        }

        Assert.False(reader.HasEnded);
    }

    private static long ExpiryAt(SimulatedNode at, int ttlSeconds) =>
        ttlSeconds == 0 ? 0 : at.Engine!.ClusterTimeMs!.Value + (ttlSeconds * 1000L);
}
