using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// A network partition separates two of a key's three replicas from a majority of the members, which moves the key away from one of them.
/// With strict quorums, the two sides must not both serve the key.
/// </summary>
public sealed class IsolatedOwnersTests : IDisposable
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        DownAfterMs = 2_000,
        SloppyQuorum = false,
    };

    private readonly Scenario _scenario = Scenario.Start(Engine);
    private readonly Key _key;
    private readonly SimulatedNode _outgoing;
    private readonly SimulatedNode _isolated;
    private readonly SimulatedNode _connected;

    public IsolatedOwnersTests()
    {
        var joining = _scenario.PlanJoin();
        _key = Enumerable.Range(0, 100).Select(number => Key.FromText($"key-{number}")).First(key => joining.WriteGroupsOf(key).Length > 1);
        var (oldOwners, newOwners) = (joining.WriteGroupsOf(_key)[0], joining.WriteGroupsOf(_key)[1]);
        var remaining = oldOwners.Intersect(newOwners).Select(_scenario.NodeOf).ToList();
        (_outgoing, _isolated, _connected) = (_scenario.NodeOf(oldOwners.Except(newOwners).Single()), remaining[0], remaining[1]);
    }

    public void Dispose() => _scenario.Dispose();

    [Fact]
    public void Join_waits_while_the_isolated_replicas_are_a_quorum_of_the_old_ring()
    {
        Isolate();
        _scenario.Join();
        _scenario.Run(TimeSpan.FromSeconds(30));

        Assert.Equal(OperationStatus.Written, Write(_outgoing).Status);
        Assert.Equal(OperationStatus.QuorumNotReached, Read(_connected).Status);

        _scenario.Cluster.Network.Conditions.Heal();
        _scenario.RunUntil(() => _scenario.Cluster.IsRingStable, "the node has joined");
        Assert.Equal(["new"], Scenario.ValuesOf(Read(_connected).Versions));
    }

    [Fact]
    public void Replicas_that_have_missed_the_switch_do_not_serve_a_read()
    {
        JoinAndIsolateAtSwitch();

        Assert.Equal(OperationStatus.Written, Write(_connected).Status);
        Assert.Equal(OperationStatus.QuorumNotReached, Read(_outgoing).Status);
    }

    [Fact]
    public void Replicas_that_have_missed_the_switch_report_their_list_as_incomplete()
    {
        JoinAndIsolateAtSwitch();
        Assert.Equal(OperationStatus.Written, Write(_connected).Status);

        var page = _scenario.Invoke(_outgoing, node => node.Engine!.Keys.ListKeysAsync(
            new ScanRange(), limit: 10, ScanEffort.Thorough, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), default));

        Assert.Contains(_scenario.Cluster.Settings.Space.PartitionOf(_key), page.PartitionsBelowReadQuorum);
    }

    private void JoinAndIsolateAtSwitch()
    {
        var joiner = _scenario.Join();
        var release = _scenario.Cluster.Network.Conditions.Block(
            (_, _, request) => request is SyncMembers && joiner.RecordOf(joiner) is { RingChangePhase: ChangePhase.Switched });
        _scenario.RunUntil(() => joiner.RecordOf(joiner) is { RingChangePhase: ChangePhase.Switched }, "the joiner has copied");
        Isolate();
        release();
        _scenario.RunUntil(
            () => _connected.RecordOf(joiner) is { State: MemberState.Ready, RingChangePhase: ChangePhase.None }, "the node has joined");
    }

    private void Isolate() => _scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { _outgoing.NodeId, _isolated.NodeId });

    private OperationResult Write(SimulatedNode at) =>
        _scenario.Execute(at, WriteKey.Put(_key, quorum: null, "new"u8.ToArray(), VersionVector.Empty));

    private OperationResult Read(SimulatedNode at) => _scenario.Execute(at, new ReadKey(_key, Quorum: null));
}
