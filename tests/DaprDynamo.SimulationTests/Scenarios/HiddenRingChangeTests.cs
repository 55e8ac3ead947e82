using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// A member saves its leave but cannot announce it, and aborts it later. These private steps give it the epoch of a step of the join that
/// the others run meanwhile, but with the ring from before the join.
/// </summary>
public sealed class HiddenRingChangeTests : IDisposable
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        DownAfterMs = 2_000,
        ExchangeIntervalMs = 3_600_000,
        SloppyQuorum = false,
    };

    private readonly Scenario _scenario = Scenario.Start(Engine, nodes: 4);

    // The join moves the key away from the leaver, which is its first proposer. The other two remain its replicas.
    private readonly Key _key;
    private readonly SimulatedNode _leaver;
    private readonly SimulatedNode _neighbor;
    private readonly SimulatedNode _other;

    public HiddenRingChangeTests()
    {
        var joining = _scenario.PlanJoin();
        _key = Enumerable.Range(0, 1_000).Select(number => Key.FromText($"key-{number}"))
            .First(key => !joining.WriteGroupsOf(key)[^1].Contains(joining.ProposerOrderOf(key)[0]));
        var replicas = joining.ProposerOrderOf(_key).Select(_scenario.NodeOf).ToList();
        (_leaver, _neighbor, _other) = (replicas[0], replicas[1], replicas[2]);
    }

    private NetworkConditions Network => _scenario.Cluster.Network.Conditions;

    public void Dispose() => _scenario.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Etag_has_one_winner_although_a_member_has_missed_a_join(bool crashes)
    {
        var created = _scenario.Execute(_leaver, Swap(Condition.None, "old"u8));
        var isOld = Condition.AnyValue with { IfMatchTags = [RecordTag.Of(created.Versions)!.Value] };
        HideAbortedLeave(crashes);
        var joiner = _scenario.Join();
        _scenario.RunUntil(
            () => _scenario.Cluster.Nodes.Except([_leaver]).All(
                node => node.RecordOf(joiner) is { State: MemberState.Ready, RingChangePhase: ChangePhase.None }),
            "the others have finished the join");
        Assert.Equal(ViewOf(_neighbor).RingEpoch - 1, ViewOf(_leaver).RingEpoch);

        IsolateLeaverWithNeighbor();
        Assert.Equal(OperationStatus.Written, _scenario.Execute(_other, Swap(isOld, "majority"u8)).Status);
        var read = StrongRead(_leaver);
        var write = _scenario.Execute(_leaver, Swap(isOld, "minority"u8));

        Assert.Equal((OperationStatus.QuorumNotReached, OperationStatus.QuorumNotReached), (read.Status, write.Status));

        Network.Heal();
        _scenario.RunUntil(() => _scenario.Cluster.IsRingStable, "the views have converged");
        _scenario.Run(TimeSpan.FromSeconds(1));
        Assert.Equal(["majority"], Scenario.ValuesOf(StrongRead(_leaver).Versions));
    }

    /// <summary>The private steps end one epoch after the join's start, with the old ring, as an abort of the join would.</summary>
    [Fact]
    public void Copied_replica_does_not_take_the_abort_of_another_change_for_that_of_the_join()
    {
        HideAbortedLeave(crashes: false);
        JoinUntilCopied();
        Assert.Equal(ViewOf(_neighbor).RingEpoch + 1, ViewOf(_leaver).RingEpoch);

        IsolateLeaverWithNeighbor();

        Assert.Equal(OperationStatus.QuorumNotReached, WriteAtLeaver().Status);
    }

    /// <summary>Once the replica has learned of the private steps, the leaver's view is the step before its own.</summary>
    [Fact]
    public void Copied_replica_keeps_its_fence_when_it_learns_of_the_private_steps()
    {
        HideAbortedLeave(crashes: false);
        JoinUntilCopied();
        var gossip = new SyncMembers(_leaver.Engine!.ClusterId!, [], [_leaver.RecordOf(_leaver)!]) { SenderId = _leaver.NodeId };
        _scenario.Send(_neighbor, gossip);
        Assert.Equal(ViewOf(_neighbor).RingEpoch - 1, ViewOf(_leaver).RingEpoch);

        IsolateLeaverWithNeighbor();

        Assert.Equal(OperationStatus.QuorumNotReached, WriteAtLeaver().Status);
    }

    private static ClusterView ViewOf(SimulatedNode node) => node.Engine!.Membership.Current;

    private WriteKey Swap(Condition expected, ReadOnlySpan<byte> value) =>
        WriteKey.Linearizable(_key, quorum: null, value.ToArray(), expected);

    private OperationResult StrongRead(SimulatedNode at) =>
        _scenario.Execute(at, new ReadKey(_key, Quorum: null) { IsLinearizable = true });

    private OperationResult WriteAtLeaver() =>
        _scenario.Execute(_leaver, WriteKey.Put(_key, quorum: null, "late"u8.ToArray(), VersionVector.Empty));

    private void HideAbortedLeave(bool crashes)
    {
        var epoch = ViewOf(_leaver).RingEpoch;
        Network.Block((from, to, _) => InvolvesLeaver(from, to) && _leaver.LastView!.RingEpoch > epoch, isUnreachable: true);
        _scenario.Leave(_leaver);
        _scenario.RunUntil(() => ViewOf(_leaver).Ring.IsChanging, "the leave is saved");
        if (crashes)
        {
            _leaver.Crash();
            _leaver.Start();
        }

        _scenario.RunUntil(() => _leaver.Engine is { NotServingReason: null } && !ViewOf(_leaver).Ring.IsChanging, "the leave is aborted");
        _scenario.Invoke(_leaver, node => node.Engine!.Admin.CancelLeaveAsync());
    }

    /// <summary>Runs a join until the joiner has switched reads, and keeps that step from the other nodes.</summary>
    private void JoinUntilCopied()
    {
        var joiner = _scenario.Join();
        Network.Block((_, _, request) => request is SyncMembers && HasSwitched());
        _scenario.RunUntil(HasSwitched, "the joiner has copied its partitions");

        bool HasSwitched() => joiner.RecordOf(joiner) is { RingChangePhase: ChangePhase.Switched };
    }

    /// <summary>Lets the leaver reach one other replica, without gossip, and cuts both off from the rest.</summary>
    private void IsolateLeaverWithNeighbor()
    {
        Network.Heal();
        Network.Isolate(new HashSet<string> { _leaver.NodeId, _neighbor.NodeId });
        Network.Block((from, to, request) => InvolvesLeaver(from, to) && request is SyncMembers);
        _scenario.Run(TimeSpan.FromSeconds(3));
    }

    private bool InvolvesLeaver(string from, string to) => from == _leaver.NodeId || to == _leaver.NodeId;
}
