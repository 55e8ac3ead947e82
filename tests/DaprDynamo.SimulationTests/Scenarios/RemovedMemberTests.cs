using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A member that was removed while it was down restarts with an empty data directory, in order to rejoin.</summary>
public class RemovedMemberTests
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

    [Fact]
    public void Removed_member_rejoins_even_if_it_crashes_while_rejoining()
    {
        using var scenario = Scenario.Start(Engine);
        var dead = scenario.PreferenceList[0];
        var at = scenario.PreferenceList[1];
        dead.LoseDisk();
        scenario.RunUntil(() => scenario.Remove(at, dead.NodeId) is RingChangeStarted, "the removal begins");
        scenario.RunUntil(() => scenario.Cluster.View.Members[dead.NodeId].State == MemberState.Left, "it is removed");

        dead.Start();
        scenario.RunUntil(() => dead.Engine?.Membership.Current.Members.ContainsKey(dead.NodeId) == true, "it has heard of its removal");
        dead.Crash();
        dead.Start();

        scenario.RunUntil(() => scenario.Cluster.View.Members[dead.NodeId].State == MemberState.Ready, "it is a member again");
    }
}
