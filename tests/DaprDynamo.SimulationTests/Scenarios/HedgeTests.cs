using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Counts hedged requests in simulated time, because a busy machine would cause more of them.</summary>
public class HedgeTests
{
    private static readonly TimeSpan HangTime = TimeSpan.FromMinutes(5);

    [Fact]
    public void Hanging_replica_delays_a_write_by_one_hedge_at_most()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions());
        var coordinator = scenario.PreferenceList[0];
        var hanging = scenario.PreferenceList[1].NodeId;
        var admin = coordinator.Engine!.Admin;
        scenario.Cluster.Network.Conditions.AddLatency(hanging, HangTime);

        Assert.Equal(OperationStatus.Written, scenario.Put(coordinator, "1", VersionVector.Empty, quorum: 3).Status);
        scenario.RunUntil(() => admin.IsSuspect(hanging), "the hanging replica is suspected");
        var sent = RecordRequestsOf(coordinator, scenario);
        var current = scenario.Get(coordinator);
        Assert.Equal(OperationStatus.Written, scenario.Put(coordinator, "2", current.CausalContext, quorum: 3).Status);

        Assert.DoesNotContain(sent, one => one.Target == hanging && one.Request is not (Ping or SyncMembers));
        Assert.Equal(1, admin.Statistics.HedgedRequests);
    }

    // A replica applies its memory budget only to bundles, not to single requests.
    [Fact]
    public void Hedged_reads_of_a_batch_are_combined_into_shared_messages()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var coordinator = scenario.NodeOf("node-1");
        KeyOperation[] reads = [.. Enumerable.Range(0, 128).Select(number => new ReadKey(Key.FromText($"key {number}"), null))];
        scenario.Cluster.Network.Conditions.AddLatency("node-2", HangTime);
        var sent = RecordRequestsOf(coordinator, scenario);

        var results = scenario.Invoke(coordinator, node => node.Engine!.Keys.ExecuteAllAsync(
            reads, long.MaxValue, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), CancellationToken.None));

        Assert.All(results, result => Assert.Equal(OperationStatus.NotFound, result.Status));
        Assert.Contains(sent, one => one is ("node-2", RequestBundle));
        Assert.DoesNotContain(sent, one => one.Request is ReadReplica);
    }

    private static List<(string Target, PeerRequest Request)> RecordRequestsOf(SimulatedNode sender, Scenario scenario)
    {
        List<(string, PeerRequest)> sent = [];
        scenario.Cluster.Network.Conditions.Block((from, to, request) =>
        {
            if (from == sender.NodeId)
            {
                sent.Add((to, request));
            }

            return false;
        });
        return sent;
    }
}
