using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>What an operator can observe and do during membership changes.</summary>
public class MembershipTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        MaxTransfers = 1,
        TransferPageSizeBytes = 1,
    };

    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(60);

    [Fact]
    public void Progress_of_a_join_is_visible_on_all_nodes_and_never_decreases()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        ManyKeys.WriteAll(scenario, Keys);
        var witness = scenario.Cluster.Nodes[0];
        var newcomer = scenario.Join();
        List<TransferProgress> seen = [];

        scenario.RunUntil(
            () =>
            {
                if (witness.Engine!.Admin.GetTransferProgress(newcomer.NodeId) is { PartitionsTotal: > 0 } progress
                    && progress != seen.LastOrDefault())
                {
                    seen.Add(progress);
                }

                return newcomer.IsUp
                    && newcomer.Engine!.Membership.Current.Members.GetValueOrDefault(newcomer.NodeId) is
                    {
                        State: MemberState.Ready,
                        RingChangePhase: ChangePhase.None,
                    };
            },
            "the newcomer is ready");

        Assert.Contains(seen, progress => progress.PartitionsDone > 0 && progress.PartitionsDone < progress.PartitionsTotal);
        Assert.Contains(
            seen, progress => progress is { SizeBytesDone: > 0, BytesPerSecond: > 0, EstimatedTotalSizeBytes: > 0, SecondsLeft: >= 0 });
        Assert.Equal(seen.Select(progress => progress.PartitionsDone).Order(), seen.Select(progress => progress.PartitionsDone));
        Assert.Equal(seen.Select(progress => progress.SizeBytesDone).Order(), seen.Select(progress => progress.SizeBytesDone));
        Assert.Single(seen.Select(progress => progress.PartitionsTotal).Distinct());
    }

    [Fact]
    public void Removal_of_a_live_member_requires_force()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        ManyKeys.WriteAll(scenario, Keys);
        var at = scenario.Cluster.Nodes[0];
        var removed = scenario.Cluster.Nodes[3];

        var rejected = Assert.IsType<RingChangeRejected>(scenario.Remove(at, removed.NodeId));
        Assert.Contains("is still responding", rejected.Reason, StringComparison.Ordinal);
        Assert.IsType<RingChangeStarted>(scenario.Remove(at, removed.NodeId, isForced: true));
        scenario.RunUntil(
            () => scenario.Cluster.Nodes.All(node => node.Engine!.Membership.Current is { Ring.IsChanging: false } view
                && view.Members[removed.NodeId] is { State: MemberState.Left, IsRemoved: true }),
            "all know that it is removed, itself among them");

        Assert.Contains("was removed", removed.Engine!.NotServingReason, StringComparison.Ordinal);
        Assert.Equal(OperationStatus.NotServing, scenario.Execute(removed, new ReadKey(Keys[0], null)).Status);
        scenario.Destroy(removed);
        foreach (var node in scenario.Cluster.Nodes)
        {
            Assert.All(Keys, key => Assert.Equal(["1"], Scenario.ValuesOf(scenario.Execute(node, new ReadKey(key, null)).Versions)));
        }
    }
}
