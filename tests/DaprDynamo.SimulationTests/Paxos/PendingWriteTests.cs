using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Tests writes that are acknowledged before their commit.</summary>
public sealed class PendingWriteTests
{
    private static readonly StorageNodeOptions Engine = new();

    [Theory]
    [InlineData("get")]
    [InlineData("list")]
    [InlineData("reverse list")]
    [InlineData("read of all replicas")]
    [InlineData("create")]
    [InlineData("delete")]
    public void Write_that_no_replica_has_committed_is_seen_after_all_nodes_lose_power(string access)
    {
        using var scenario = Scenario.Start(Engine);
        AcknowledgeAndLosePower(scenario);
        Start(scenario, scenario.Cluster.Nodes);
        var at = scenario.PreferenceList[^1];
        Assert.All(scenario.Cluster.Nodes, node => Assert.True(Scenario.StoredAt(node).IsEmpty));

        var isSeen = access switch
        {
            "get" => Scenario.ValuesOf(scenario.Get(at).Versions) is ["pending"],
            "list" => ListKeys(scenario, at).Keys is [{ SizeBytes: 7 }],
            "reverse list" => ListKeys(scenario, at, new(After: Key.FromText("z")) { IsReversed = true }).Keys is [{ SizeBytes: 7 }],
            "read of all replicas" => scenario.Get(at, quorum: 3) is { Status: OperationStatus.Found, Responders.Length: 3 },
            "create" => scenario.Execute(at, WriteKey.Create(Scenario.SomeKey, null, "2"u8.ToArray())).Status
                == OperationStatus.AlreadyExists,
            _ => scenario.Delete(at).Status == OperationStatus.Deleted,
        };

        Assert.True(isSeen);
    }

    [Fact]
    public void Uncommitted_write_is_read_without_its_proposer()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        AcknowledgeAndLosePower(scenario);
        Start(scenario, [.. scenario.PreferenceList.Skip(1)]);

        Assert.Equal(["pending"], Scenario.ValuesOf(scenario.Get(scenario.PreferenceList[2]).Versions));
    }

    [Fact]
    public void Only_a_get_that_meets_a_pending_write_traces_its_wait_for_the_proposer()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (reader, observer) = (scenario.PreferenceList[1], new UnsampledTraces());
        reader.Observer = observer;
        AcknowledgeAndLosePower(scenario);
        Start(scenario, [.. scenario.PreferenceList.Skip(1)]);

        scenario.Get(reader);
        scenario.Run(TimeSpan.FromSeconds(10));
        scenario.Get(reader);

        var gets = observer.Traces.Where(static trace => !trace.IsForwarded);
        Assert.Equal([true, false], gets.Select(static trace => trace.Calls is not null));
    }

    [Fact]
    public void Read_without_a_majority_returns_the_committed_state()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var survivor = scenario.PreferenceList[2];
        scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request.IsCommit());
        Assert.Equal(OperationStatus.Written, Overwrite(scenario).Status);
        scenario.PreferenceList.Take(2).ToList().ForEach(static node => node.Crash());

        Assert.Equal(OperationStatus.NotFound, scenario.Get(survivor, quorum: 1).Status);
    }

    [Fact]
    public void Proposal_that_only_some_replicas_hold_makes_no_read_wait_for_Paxos()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        scenario.Put(scenario.PreferenceList[0], "old", VersionVector.Empty, quorum: 3);
        scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request is AcceptRequest);
        Assert.Equal(OperationStatus.QuorumNotReached, Overwrite(scenario).Status);

        Assert.Equal(["old"], Scenario.ValuesOf(scenario.Get(scenario.PreferenceList[0]).Versions));
    }

    [Fact]
    public void Uncommitted_write_survives_the_corruption_of_most_registers()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        scenario.ExpectError("corrupt on most of its replicas");
        AcknowledgeAndLosePower(scenario);
        scenario.PreferenceList.Take(2).ToList().ForEach(static node => Put(node, Scenario.SomeKey, StoredRegister.Corrupt));
        Start(scenario, scenario.Cluster.Nodes);

        scenario.Run(TimeSpan.FromSeconds(20));

        Assert.Equal(["pending"], Scenario.ValuesOf(scenario.Get(scenario.PreferenceList[0]).Versions));
    }

    [Theory]
    [InlineData("a quorum above the majority")]
    [InlineData("a replica that does not accept")]
    [InlineData("a replica that builds its index")]
    [InlineData("an even number of replicas")]
    [InlineData("a ring change")]
    public void Write_waits_for_its_commit_with(string reason)
    {
        var quorum = reason == "an even number of replicas" ? new QuorumSettings(2, 1, 2) : null;
        using var scenario = Scenario.Start(Engine, quorum: quorum);
        var last = scenario.PreferenceList[2];
        last.Disk.IsBuildingIndex = reason == "a replica that builds its index";
        if (reason == "a ring change")
        {
            scenario.HoldRingChangeAtSwitch(scenario.Join());
        }

        scenario.Cluster.Network.Conditions.Block((_, to, request) =>
            request.IsCommit() || (reason == "a replica that does not accept" && to == last.NodeId && request is AcceptRequest));

        var result = Overwrite(scenario, quorum: reason == "a quorum above the majority" ? 3 : null);

        Assert.Equal(OperationStatus.QuorumNotReached, result.Status);
    }

    [Fact]
    public void Full_disks_reject_a_write_before_it_is_proposed_so_that_the_key_stays_readable()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        Overwrite(scenario);
        scenario.Run(TimeSpan.FromSeconds(1));
        scenario.PreferenceList.ToList().ForEach(static node => node.Disk.IsFull = true);
        scenario.Run(TimeSpan.FromSeconds(2));

        Assert.Equal(OperationStatus.StoreFull, Overwrite(scenario).Status);
        Assert.Equal(OperationStatus.Found, scenario.Get(scenario.PreferenceList[1]).Status);
    }

    [Fact]
    public void Strong_read_that_must_propose_works_on_full_disks()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var nodes = scenario.PreferenceList;
        Overwrite(scenario);
        scenario.Run(TimeSpan.FromSeconds(1));
        nodes.ToList().ForEach(static node => (node.Disk.IsFull, node.Disk.HasReserve) = (true, true));
        nodes[0].Crash();
        scenario.Run(TimeSpan.FromSeconds(5));

        Assert.Equal(["pending"], ReadLinearizable(scenario, nodes[1], Scenario.SomeKey));
    }

    [Theory]
    [InlineData(3, 10)]
    [InlineData(3, 500_000)]
    [InlineData(5, 10)]
    public void Write_is_read_although_its_proposer_died_and_no_majority_can_commit_it(int replicas, int sizeBytes)
    {
        var majority = (replicas / 2) + 1;
        using var scenario = Scenario.Start(Engine, nodes: replicas, quorum: new QuorumSettings(replicas, majority, majority));
        var nodes = scenario.PreferenceList;
        var value = new string('v', sizeBytes);
        scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request.IsCommit());
        Assert.Equal(OperationStatus.Written, WriteLinearizable(scenario, nodes[0], Scenario.SomeKey, value, Condition.None).Status);
        nodes[0].Crash();
        nodes.Skip(1).Take(majority - 1).ToList().ForEach(static node => node.Disk.IsStalled = true);
        scenario.Run(TimeSpan.FromSeconds(20));

        Assert.Equal([value], Scenario.ValuesOf(scenario.Get(nodes[^1]).Versions));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Write_is_read_although_a_disk_stalls_in_the_middle_of_its_recovery(int stalling)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var nodes = scenario.PreferenceList;
        scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request.IsCommit());
        Assert.Equal(OperationStatus.Written, Overwrite(scenario).Status);
        nodes[0].Crash();
        scenario.Cluster.Network.OnRequestSending = (_, _, request) => nodes[stalling].Disk.IsStalled |= request is AcceptRequest;
        scenario.Run(TimeSpan.FromSeconds(20));
        Assert.NotEqual(RegisterAt(nodes[1], Scenario.SomeKey)!.Accepted!.Id, RegisterAt(nodes[2], Scenario.SomeKey)!.Accepted!.Id);

        Assert.Equal(["pending"], Scenario.ValuesOf(scenario.Get(nodes[3 - stalling]).Versions));
    }

    [Fact]
    public void Quorum_read_does_not_wait_for_a_proposer_that_hangs_before_the_commit()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var nodes = scenario.PreferenceList;
        scenario.Cluster.Network.Conditions.Block((from, _, request) => from == nodes[0].NodeId && request.IsCommit());
        Assert.Equal(OperationStatus.Written, Overwrite(scenario).Status);
        nodes[0].Process!.Pause();
        var promised = RegisterAt(nodes[2], Scenario.SomeKey)!.PromisedBallot;

        Assert.Equal(["pending"], Scenario.ValuesOf(scenario.Get(nodes[2]).Versions));
        Assert.Equal(promised, RegisterAt(nodes[2], Scenario.SomeKey)!.PromisedBallot);
    }

    [Fact]
    public void Read_ignores_proposals_if_no_write_is_ever_acknowledged_early()
    {
        using var scenario = Scenario.Start(Engine, nodes: 2, quorum: new QuorumSettings(2, 2, 2));
        scenario.Cluster.Network.OnRequestSending = (_, _, request) =>
            scenario.PreferenceList.ToList().ForEach(node => node.Disk.IsStalled |= request.IsCommit());
        Assert.Equal(OperationStatus.QuorumNotReached, Overwrite(scenario).Status);

        Assert.NotEqual(OperationStatus.QuorumNotReached, scenario.Get(scenario.PreferenceList[1]).Status);
    }

    [Fact]
    public void Ballot_is_not_reused_after_a_proposal_in_flight_was_evicted()
    {
        using var scenario = Scenario.Start(Engine.RememberingIdleKeys(2), nodes: 3);
        var proposer = scenario.PreferenceList[0];
        Overwrite(scenario);
        scenario.Run(TimeSpan.FromSeconds(1));
        List<Ballot> ballots = [];
        scenario.Cluster.Network.OnRequestSending = (_, _, request) =>
        {
            proposer.Disk.IsFull |= ballots.Count == 0 && request is AcceptRequest;
            ballots.AddRange(request is AcceptRequest accept && accept.Key == Scenario.SomeKey ? [accept.Proposal.Id.Ballot] : []);
        };
        var unblock = scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request is AcceptRequest or PrepareRequest);
        Assert.Equal(OperationStatus.QuorumNotReached, Overwrite(scenario).Status);
        proposer.Disk.IsFull = false;
        unblock();
        scenario.Run(TimeSpan.FromSeconds(3));
        ManyKeys.Of(60).ToList().ForEach(key => WriteLinearizable(scenario, proposer, key, "evicts", Condition.None));

        Assert.Equal(OperationStatus.Written, Overwrite(scenario).Status);
        Assert.True(ballots[^1] > ballots[0]);
    }

    [Fact]
    public void Duplicate_of_an_accepted_proposal_is_not_rejected_after_an_unconditional_write()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (proposer, peer) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        AcceptRequest? accept = null;
        scenario.Cluster.Network.OnRequestSending += (_, to, request) => accept ??= to == peer.NodeId ? request as AcceptRequest : null;
        scenario.Cluster.Network.Conditions.Block((_, _, request) => request.IsCommit());
        Assert.True(WriteLinearizable(scenario, proposer, Scenario.SomeKey, "accepted", Condition.None).HasWritten);
        Assert.Equal(OperationStatus.Written, scenario.Put(peer, "concurrent", VersionVector.Empty, quorum: 1).Status);
        Assert.Equal(accept!.Proposal.Id, RegisterAt(peer, Scenario.SomeKey)!.Accepted?.Id);

        var response = scenario.Invoke(peer, node => node.Engine!.HandleAsync(accept, Deadline.Never, CancellationToken.None));

        Assert.False(response is AcceptorResponse { IsGranted: false });
    }

    [Fact]
    public void Duplicate_of_a_rejected_proposal_is_not_accepted_after_the_tombstone_is_reaped()
    {
        using var scenario = Scenario.Start(Engine with { TombstoneGraceMs = 60_000 }, nodes: 3);
        var (proposer, peer) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        scenario.Put(proposer, "deleted", VersionVector.Empty, quorum: 3);
        scenario.Delete(proposer);
        scenario.Run(TimeSpan.FromSeconds(58));
        var proposal = ProposalOf(new Ballot(1_000, 1), "value");
        var clock = Assert.IsType<Pong>(scenario.Send(peer, Ping.Instance)).Clock;
        var accept = new AcceptRequest(Scenario.SomeKey, proposal, ProposalBasis.Of(DottedVersionVectorSet.Empty), clock);
        Assert.False(Assert.IsType<AcceptorResponse>(scenario.Send(peer, accept)).IsGranted);

        scenario.RunUntil(() => scenario.Cluster.Nodes.All(node => Scenario.StoredAt(node).IsEmpty), "the tombstone is reaped");

        Assert.False(scenario.Send(peer, accept) is AcceptorResponse { IsGranted: true });
    }

    private static OperationResult Overwrite(Scenario scenario, int? quorum = null) => scenario.Execute(
        scenario.PreferenceList[0], WriteKey.Linearizable(Scenario.SomeKey, quorum, "pending"u8.ToArray(), Condition.None));

    /// <summary>Crashes all nodes after a write's response, while it is only in their registers.</summary>
    private static void AcknowledgeAndLosePower(Scenario scenario)
    {
        var proposer = scenario.PreferenceList[0];
        var unblock = scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request.IsCommit());
        Assert.Equal(OperationStatus.Written, Overwrite(scenario).Status);
        scenario.Cluster.Nodes.ToList().ForEach(static node => node.Crash());
        unblock();

        // The proposer's own commit needs no message, so undo it.
        Put(proposer, Scenario.SomeKey, RegisterAt(scenario.PreferenceList[1], Scenario.SomeKey)!);
        proposer.Disk.DropRecords(static _ => true);
    }

    private static void Start(Scenario scenario, IReadOnlyList<SimulatedNode> nodes)
    {
        nodes.ToList().ForEach(static node => node.Start());
        scenario.RunUntil(() => nodes.All(static node => node.Engine is { NotServingReason: null }), "the nodes serve");
    }

    private static KeyPage ListKeys(Scenario scenario, SimulatedNode at, ScanRange range = default) => scenario.Invoke(at, node =>
        node.Engine!.Keys.ListKeysAsync(
            range, limit: 10, ScanEffort.Thorough, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!),
            CancellationToken.None));

    private sealed class UnsampledTraces : IOperationObserver
    {
        internal List<OperationTrace> Traces { get; } = [];

        public bool ShouldRecordCalls() => false;

        public void OnCompleted(OperationTrace trace) => Traces.Add(trace);
    }
}
