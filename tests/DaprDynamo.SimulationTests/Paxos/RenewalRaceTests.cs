using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>The holder of a lock renews it through a slow replica, while a rival tries to acquire it as soon as it expires.</summary>
public class RenewalRaceTests
{
    private const int TtlMs = 300;

    [Fact]
    public void Of_a_TTL_renewal_and_a_create_that_race_at_expiry_exactly_one_succeeds()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);

        var races = Enumerable.Range(0, 20).Select(i => Race(scenario, Key.FromText($"lock {i}"), renewsEarlyByMs: 6 * i)).ToList();

        Assert.DoesNotContain((IsRenewed: true, IsAcquired: true), races);
        Assert.DoesNotContain((IsRenewed: false, IsAcquired: false), races);
        Assert.Contains(races, race => race.IsRenewed);
        Assert.Contains(races, race => race.IsAcquired);
    }

    private static (bool IsRenewed, bool IsAcquired) Race(Scenario scenario, Key key, int renewsEarlyByMs)
    {
        var replicas = scenario.Cluster.View.PreferenceListOf(key).ReplicaIds.Select(scenario.NodeOf).ToList();
        var leader = replicas[0];
        var slow = replicas[1];
        var expiryMs = scenario.Invoke(leader, node => Task.FromResult(node.Engine!.ClusterTimeMs!.Value)) + TtlMs;
        var create = WriteKey.Linearizable(key, null, "1"u8.ToArray(), Condition.NoValue);
        var held = IfMatch(scenario.Execute(leader, create with { ExpiresAtMs = expiryMs }));
        var restoreSpeed = scenario.Cluster.Network.Conditions.AddLatency(slow.NodeId, TimeSpan.FromMilliseconds(20));

        var renewal = Start(scenario, slow, RenewalOf(key, held) with { ExtendExpiryToMs = expiryMs + 60_000 }, expiryMs - renewsEarlyByMs);
        var rival = Start(scenario, leader, create, expiryMs + 5);
        scenario.RunUntil(() => renewal.Result is not null && rival.Result is not null, "both operations have completed");

        restoreSpeed();
        var isRenewed = renewal.Result!.Status == OperationStatus.Found && held.IsMetBy(renewal.Result.Versions);
        return (isRenewed, rival.Result!.Status == OperationStatus.Created);
    }

    /// <summary>
    /// Builds the read that renews a key's TTL. It uses the public API's parsing rules, because they decide whether a renewal is
    /// linearizable.
    /// </summary>
    private static ReadKey RenewalOf(Key key, Condition ifMatch)
    {
        var options = new OperationOptions { TimeToLive = "60", Conditions = new(ifMatch, NoneMatch: null) };
        Assert.True(OperationRules.TryCreateOperation("GET", key, options, out var operation, out _));
        return (ReadKey)operation;
    }

    /// <summary>Schedules an operation to start at the cluster time <paramref name="atMs"/>, and returns without waiting.</summary>
    private static Pending Start(Scenario scenario, SimulatedNode node, KeyOperation operation, long atMs)
    {
        var pending = new Pending();
        scenario.Invoke(node, _ => Task.FromResult(ExecuteAsync().IsCompleted));
        return pending;

        async Task ExecuteAsync()
        {
            // Wait in small steps, because heartbeats adjust the cluster time and a single long delay could end early.
            while (node.Engine!.ClusterTimeMs < atMs)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(1), node.Clock!);
            }

            var deadline = Deadline.After(TimeSpan.FromSeconds(5), node.Clock!);
            pending.Result = await node.Engine.Keys.ExecuteAsync(operation, deadline, CancellationToken.None);
        }
    }

    private sealed class Pending
    {
        internal OperationResult? Result { get; set; }
    }
}
