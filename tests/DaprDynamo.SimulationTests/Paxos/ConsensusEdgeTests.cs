using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Tests guarantees that only two coinciding faults can break. No test edits stored state.</summary>
public class ConsensusEdgeTests
{
    private static readonly Key TheKey = Scenario.SomeKey;

    [Fact]
    public void Member_that_missed_a_join_cannot_make_two_writes_with_one_ETag_succeed()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var join = MissedJoin.Start(scenario);

        var first = join.WriteWithOldRing(WriteKey.Linearizable(join.Key, null, "first"u8.ToArray(), IfMatch(join.Created)));
        join.Finish();
        var second = WriteLinearizable(scenario, join.Stays, join.Key, "second", IfMatch(join.Created));

        Assert.NotEqual(first.HasWritten, second.HasWritten);
        Assert.Equal([first.HasWritten ? "first" : "second"], ReadLinearizable(scenario, join.Stays, join.Key));
    }

    [Fact]
    public void Quorum_write_by_a_member_that_missed_a_join_is_readable_if_acknowledged()
    {
        // Without hints and anti-entropy, only the transfer can bring the write to the new owners.
        using var scenario = Scenario.Start(new StorageNodeOptions { SloppyQuorum = false, ExchangeIntervalMs = int.MaxValue }, nodes: 3);
        var join = MissedJoin.Start(scenario);

        var write = join.WriteWithOldRing(WriteKey.Put(join.Key, null, "new"u8.ToArray(), join.Created.CausalContext));
        join.Finish();

        var read = scenario.Execute(join.Stays, new ReadKey(join.Key, null));
        Assert.Equal([write.HasWritten ? "new" : "old"], Scenario.ValuesOf(read.Versions));
    }

    [Fact]
    public void Write_with_the_old_ring_is_not_acknowledged_if_the_copy_overtakes_it()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 4);
        var (source, successor) = (scenario.PreferenceList[0], scenario.PreferenceList[3]);
        scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords);
        var before = scenario.Cluster.View.RingStep;
        scenario.Leave(source);
        scenario.RunUntil(() => source.Engine!.Membership.Current.Ring.IsChanging, "the leave has started");
        var copying = source.Engine!.Membership.Current.RingStep;
        Task<PeerResponse> SendAsync(PeerRequest request) => source.Engine.HandleAsync(request, Deadline.Never, CancellationToken.None);
        var pong = (Pong)scenario.Invoke(source, _ => SendAsync(Ping.Instance));
        var write = new MergeReplica(TheKey, ProposalOf(new(1, 1), "new").NewRecord, MergeCause.Write, pong.Clock);
        var pull = new PullRecords(scenario.Cluster.Settings.Space.PartitionOf(TheKey), After: null) { SenderId = successor.NodeId };

        // The write is admitted first, but still waits for the disk when the page is read.
        var responses = scenario.Invoke(
            source, _ => Task.WhenAll(SendAsync(write with { Ring = before }), SendAsync(pull with { Ring = copying })));

        Assert.Empty(Assert.IsType<RecordsPulled>(responses[1]).Records);
        Assert.Equal(PeerFailureKind.StaleView, Assert.IsType<PeerFailure>(responses[0]).Kind);
    }

    [Fact]
    public void Replica_that_restarts_during_a_ring_change_rejects_the_old_ring()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 4);
        var (leaver, source) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        var prepare = new PrepareRequest(TheKey, new(9, 1)) { Ring = scenario.Cluster.View.RingStep };
        scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords);
        scenario.Leave(leaver);
        scenario.RunUntil(() => source.Engine!.Membership.Current.Ring.IsChanging, "the leave has started");
        source.Crash();
        source.Start();
        scenario.RunUntil(() => source.Engine is { NotServingReason: null }, "the replica has restarted");

        var response = scenario.Invoke(source, node => node.Engine!.HandleAsync(prepare, Deadline.Never, CancellationToken.None));

        Assert.Equal(RingRelation.Previous, prepare.Ring.RelationTo(source.Engine!.Membership.Current.RingStep));
        Assert.Equal(PeerFailureKind.StaleView, Assert.IsType<PeerFailure>(response).Kind);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Ring_change_fails_no_write(bool isLeave)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { SloppyQuorum = false }, nodes: 3);
        var coordinators = scenario.Cluster.Nodes.Take(2).ToList();
        var changing = isLeave ? scenario.Cluster.Nodes[2] : scenario.Join();
        if (isLeave)
        {
            scenario.Leave(changing);
        }

        for (var round = 0; !coordinators.TrueForAll(SeesEnd); round++)
        {
            var results = scenario.ExecuteAll(coordinators.SelectMany(at => new (SimulatedNode, KeyOperation)[]
            {
                (at, WriteKey.Put(Key.FromText($"put {at.NodeId} {round}"), null, "1"u8.ToArray(), VersionVector.Empty)),
                (at, WriteKey.Linearizable(Key.FromText($"overwrite {round % 20}"), null, "1"u8.ToArray(), Condition.None)),
            }));

            Assert.All(results, result => Assert.True(result.HasWritten, $"{result.Status} in round {round}"));
            Assert.InRange(round, 0, 5_000);
        }

        bool SeesEnd(SimulatedNode node) => node.Engine!.Membership.Current.Members.GetValueOrDefault(changing.NodeId)
            is { RingChangePhase: ChangePhase.None } member && member.State == (isLeave ? MemberState.Left : MemberState.Ready);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Second_retry_finds_a_receipt_that_only_one_replica_has_committed(bool isConditional)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var (a, b, c) = (scenario.PreferenceList[0], scenario.PreferenceList[1], scenario.PreferenceList[2]);
        var write = WriteKey.Linearizable(TheKey, null, Encoding.UTF8.GetBytes("new"), isConditional ? Condition.NoValue : Condition.None);
        write = write with { IdempotencyIdentity = new(7, Fingerprint: 1) };
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { a.NodeId });
        scenario.Run(TimeSpan.FromSeconds(4));

        // Nodes b and c accept the write. Then b's links fail, so that only b commits it.
        var isCut = false;
        FailRequests(scenario, (from, _, request) =>
        {
            isCut |= from == b.NodeId && request.IsCommit();
            return from == b.NodeId && isCut;
        });
        Assert.Equal(OperationStatus.QuorumNotReached, scenario.Execute(b, write).Status);
        var original = Scenario.StoredAt(b).Siblings.Single().Dot;

        // Node a returns. The first retry prepares with a and b, because c is slow. Then a's links fail, and the client gets 503.
        scenario.Cluster.Network.Conditions.Isolate(null);
        var restoreSpeed = scenario.Cluster.Network.Conditions.AddLatency(c.NodeId, TimeSpan.FromMilliseconds(20));
        FailRequests(scenario, (from, _, request) =>
            from == a.NodeId && request is PrepareRequest { Ballot.Number: 0 } or CoordinateOperation);
        var firstRetry = scenario.Execute(a, write);
        Assert.True(firstRetry.Effect == OperationEffect.None || firstRetry.HasWritten);
        restoreSpeed();

        FailRequests(scenario, (_, _, _) => false);
        b.Crash();
        scenario.Run(TimeSpan.FromMilliseconds(50));
        var secondRetry = scenario.Execute(a, write);

        Assert.Equal(isConditional ? OperationStatus.Created : OperationStatus.Written, secondRetry.Status);
        Assert.Equal(original, secondRetry.Versions.Siblings.Single().Dot);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Chosen_write_survives_shrinking_from_three_nodes_to_two(bool isRemoval)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var (a, b) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        var (shown, allowRecovery) = ChooseWithoutCommit(scenario);

        if (isRemoval)
        {
            scenario.Destroy(a);
            scenario.Run(TimeSpan.FromSeconds(15));
            scenario.Remove(b, a.NodeId);
        }
        else
        {
            scenario.Leave(a);
        }

        scenario.RunUntil(() => scenario.Cluster.Nodes.All(node => node.Engine!.Membership.Current.MemberIds.Length == 2), "two remain");
        allowRecovery();

        Assert.Equal(shown, ReadLinearizable(scenario, b, TheKey));
    }

    [Fact]
    public void Chosen_write_survives_a_leave_during_which_a_remaining_replica_is_down()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var (a, b) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        var (shown, allowRecovery) = ChooseWithoutCommit(scenario);

        scenario.Leave(a);
        scenario.RunUntil(() => a.Engine!.Membership.Current.Ring.IsChanging, "the leave has started");
        b.Crash();
        scenario.RunUntil(() => !a.Engine!.Membership.Current.Ring.IsChanging, "the ring change has ended");
        b.Start();
        scenario.RunUntil(() => a.Engine!.Admin.HasLeftCluster && b.Engine is { NotReadyReason: null }, "the node has left");
        allowRecovery();

        Assert.Equal(shown, ReadLinearizable(scenario, b, TheKey));
    }

    /// <summary>Has the first and the third replica accept a write that no replica commits.</summary>
    /// <returns>The value, which a client has seen, and an action that lets the replicas recover the proposal.</returns>
    private static (string[] Shown, Action AllowRecovery) ChooseWithoutCommit(Scenario scenario)
    {
        var (a, b, c) = (scenario.PreferenceList[0], scenario.PreferenceList[1], scenario.PreferenceList[2]);
        var old = WriteLinearizable(scenario, a, TheKey, "old", Condition.None);
        scenario.Run(TimeSpan.FromSeconds(1));

        // Two writes with one ETag share a proposal, which a and c accept. The loser gets 412 with the winner's value.
        var isCut = false;
        FailRequests(scenario, (from, to, request) =>
            from == a.NodeId && (request is AcceptRequest or PrepareRequest || request.IsCommit()) && (isCut || to == b.NodeId));
        scenario.Cluster.Network.OnResponseSending = (_, request, _) =>
        {
            isCut |= request is AcceptRequest;
            a.Disk.IsFull = isCut;
        };
        scenario.Cluster.Network.Conditions.AddLatency(c.NodeId, TimeSpan.FromMilliseconds(10));
        KeyOperation Write(string value) => WriteKey.Linearizable(TheKey, null, Encoding.UTF8.GetBytes(value), IfMatch(old));
        var results = scenario.Invoke(a, async node =>
        {
            Task<OperationResult> ExecuteAsync(KeyOperation operation) =>
                node.Engine!.Keys.ExecuteAsync(operation, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), default);

            // The writes queue up behind a read that waits for c.
            var read = ExecuteAsync(new ReadKey(TheKey, null) { IsLinearizable = true });
            await Task.Delay(TimeSpan.FromMilliseconds(5), node.Clock!);
            return await Task.WhenAll(read, ExecuteAsync(Write("x")), ExecuteAsync(Write("y")));
        });
        var shown = Scenario.ValuesOf(results.Single(result => result.Status == OperationStatus.ConditionFailed).Versions);
        scenario.Cluster.Network.OnResponseSending = null;
        scenario.Cluster.Network.Conditions.Heal();
        FailRequests(scenario, (_, _, _) => false);
        a.Disk.IsFull = false;
        return (shown, scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PrepareRequest));
    }

    private static void FailRequests(Scenario scenario, Func<string, string, PeerRequest, bool> fails) =>
        scenario.Cluster.Network.OnRequestSending = (from, to, request) =>
            scenario.Cluster.Network.Conditions.NodeWithoutOutboundLinks = fails(from, to, request) ? from : null;

    /// <summary>A join that has copied one key while a replica of that key is cut off, and still uses the old ring.</summary>
    private sealed record MissedJoin(
        Scenario Scenario, Key Key, OperationResult Created, SimulatedNode Away, SimulatedNode Stays, SimulatedNode Other, Action Resume)
    {
        internal static MissedJoin Start(Scenario scenario)
        {
            var (cluster, away) = (scenario.Cluster, scenario.Cluster.Nodes[0]);
            var keys = Enumerable.Range(0, 200).Select(i => Key.FromText($"key {i}"))
                .Where(key => cluster.View.PreferenceListOf(key).ReplicaIds[0] == away.NodeId).ToList();
            var created = keys.ToDictionary(key => key, key => WriteLinearizable(scenario, away, key, "old", Condition.NoValue));

            // The slow disk leaves time to cut the member off one ring epoch before the copying starts.
            var joiner = scenario.Join();
            joiner.Disk.ExtraLatency = TimeSpan.FromMilliseconds(200);
            scenario.RunUntil(() => away.Engine!.Membership.Current.Members.ContainsKey(joiner.NodeId), "the member knows the new node");
            cluster.Network.Conditions.Isolate(new HashSet<string> { away.NodeId });
            bool IsCopied(Key key) => StoredPages.RecordOf(joiner.Disk.DurableStore, key) is not null;
            scenario.RunUntil(() => keys.Exists(IsCopied), "one partition is copied");
            var moved = keys.Find(IsCopied)!;
            var partition = cluster.Settings.Space.PartitionOf(moved);
            var resume = cluster.Network.Conditions.Block((_, _, request) => request is PullRecords pull && pull.Partition != partition);
            scenario.Run(TimeSpan.FromSeconds(2));
            joiner.Disk.ExtraLatency = TimeSpan.Zero;

            var newOwners = cluster.View.Ring.NewRing.PreferenceListOf(partition).ReplicaIds;
            var stays = scenario.NodeOf(newOwners.First(id => id != away.NodeId && id != joiner.NodeId));
            return new(scenario, moved, created[moved], away, stays, cluster.Nodes.Except([away, joiner, stays]).Single(), resume);
        }

        /// <summary>Lets the member reach one peer for one write, without learning of the join.</summary>
        internal OperationResult WriteWithOldRing(WriteKey write)
        {
            var conditions = Scenario.Cluster.Network.Conditions;
            var allowGossip = conditions.Block((_, _, request) => request is SyncMembers);
            conditions.Isolate(new HashSet<string> { Away.NodeId, Other.NodeId });
            var result = Scenario.Execute(Away, write);
            conditions.Isolate(new HashSet<string> { Away.NodeId });
            allowGossip();
            return result;
        }

        /// <summary>Completes the join, and then cuts off both nodes that may have stored the write.</summary>
        internal void Finish()
        {
            Resume();
            Scenario.RunUntil(() => !Stays.Engine!.Membership.Current.Ring.IsChanging, "the join is complete");
            Assert.All(Stays.Engine!.Membership.Current.Members.Values, member => Assert.Equal(MemberState.Ready, member.State));
            Scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { Away.NodeId, Other.NodeId });
            Scenario.Run(TimeSpan.FromSeconds(4));
        }
    }
}
