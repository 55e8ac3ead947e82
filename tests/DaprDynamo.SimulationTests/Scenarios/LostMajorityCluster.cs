using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A simulated cluster of three nodes with some keys, of which only the first node survives.</summary>
internal sealed class LostMajorityCluster : IDisposable
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

    internal static readonly TimeSpan UntilDown = TimeSpan.FromSeconds(10);

    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(20);

    internal LostMajorityCluster() => ManyKeys.WriteAll(Scenario, Keys, quorum: 3);

    internal Scenario Scenario { get; } = Scenario.Start(Engine, nodes: 3);

    internal SimulatedNode Survivor => Scenario.NodeOf("node-1");

    internal List<SimulatedNode> Lost => [Scenario.NodeOf("node-2"), Scenario.NodeOf("node-3")];

    internal static MemberRecord? RecordAt(SimulatedNode at, SimulatedNode member) =>
        at.Engine?.Membership.Current.Members.GetValueOrDefault(member.NodeId);

    public void Dispose() => Scenario.Dispose();

    internal void LoseMajority()
    {
        Lost.ForEach(node => node.Crash());
        Scenario.Run(UntilDown);
    }

    internal SimulatedNode StartWaitingJoin(string? replaces)
    {
        var joiner = Scenario.Join(replaces);
        Scenario.Run(UntilDown);
        Assert.Equal(MemberState.New, RecordAt(Survivor, joiner)?.State);
        return joiner;
    }

    internal (SimulatedNode Joiner, Action Release) HoldJoinAt(ChangePhase phase)
    {
        var joiner = Scenario.Join();
        var release = phase == ChangePhase.Switched
            ? Scenario.HoldRingChangeAtSwitch(joiner)
            : Scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords);
        Scenario.RunUntil(() => RecordAt(Survivor, joiner)?.RingChangePhase == phase, "the join has reached the phase");
        return (joiner, release);
    }

    internal void Recover() => Lost.ForEach(node => RemoveByForce(Survivor, node));

    internal void RemoveByForce(SimulatedNode at, SimulatedNode member)
    {
        RingChangeResult? result = null;
        for (var tries = 0; tries < 60 && RecordAt(at, member)!.IsInCluster; tries++)
        {
            result = Scenario.Remove(at, member.NodeId, isForced: true);
            Scenario.Run(TimeSpan.FromSeconds(1));
        }

        Assert.False(RecordAt(at, member)!.IsInCluster, $"{result}");
    }

    internal void RunUntilReportedAsRunning(int count) =>
        Scenario.RunUntil(() => Survivor.Engine!.Admin.RemovedMemberWarnings.Count == count, $"{count} removed members are reported");

    internal void AssertServesAllKeys(SimulatedNode node)
    {
        Scenario.RunUntil(() => node.Engine is { NotReadyReason: null }, $"{node.NodeId} is ready");
        Assert.All(Keys, key => Assert.Equal(["1"], Scenario.ValuesOf(Scenario.Execute(node, new ReadKey(key, null)).Versions)));
    }
}
