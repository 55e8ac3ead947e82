using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// Tests conditional writes and strong reads under the failures that have made other systems lose or repeat such operations.
/// </summary>
public class LinearizableFailoverTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        DownAfterMs = 60_000,
        ExchangeIntervalMs = 3_600_000,
        SloppyQuorum = false,
    };

    [Fact]
    public void Conditional_write_first_recovers_an_in_progress_proposal()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[1];
        var first = Write(scenario, leader, "first", Condition.NoValue);
        scenario.RunUntil(() => scenario.Cluster.Nodes.All(static node => Scenario.StoredAt(node).IsLive), "the write is committed");
        var heal = IsolateBeforeCommit(scenario, leader);
        Write(scenario, leader, "second", IfMatch(first));
        Assert.Equal(["first"], Scenario.ValuesOf(Scenario.StoredAt(other)));

        var refused = WriteWithRetries(scenario, other, "third", IfMatch(first));

        Assert.Equal((OperationStatus.ConditionFailed, "second"), (refused.Status, Scenario.ValuesOf(refused.Versions).Single()));
        Assert.Equal(OperationStatus.Written, Write(scenario, other, "third", IfMatch(refused)).Status);
        heal();
        scenario.RunUntil(
            () => scenario.Cluster.Nodes.All(node => Scenario.ValuesOf(Scenario.StoredAt(node)) is ["third"]),
            "all replicas hold only the last write");
    }

    [Theory]
    [InlineData(true, 10)]
    [InlineData(true, 100_000)]
    [InlineData(false, 10)]
    public void Only_an_idempotent_write_goes_around_a_frozen_proposer_before_it_is_suspect(bool isIdempotent, int storedSizeBytes)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { HeartbeatTimeoutMs = 60_000 }, nodes: 3);
        var (frozen, other) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        var write = WriteKey.Linearizable(Scenario.SomeKey, null, "once"u8.ToArray(), Condition.None) with
        {
            IdempotencyIdentity = isIdempotent ? new(7, 1) : default,
        };
        var stored = new string('v', storedSizeBytes);
        Write(scenario, frozen, stored, Condition.None);
        scenario.Run(TimeSpan.FromSeconds(1));
        frozen.Process!.Pause();

        var result = scenario.Execute(other, write);

        Assert.Equal(isIdempotent ? OperationStatus.Written : OperationStatus.QuorumNotReached, result.Status);
        Assert.Equal([isIdempotent ? "once" : stored], ReadLinearizable(scenario, other, Scenario.SomeKey));
    }

    [Theory]
    [InlineData(true, OperationStatus.Created, OperationEffect.Applied)]
    [InlineData(false, OperationStatus.QuorumNotReached, OperationEffect.None)]
    public void Node_that_suspects_all_replicas_fails_a_write_only_if_they_are_still_unreachable(
        bool isHealed, OperationStatus status, OperationEffect effect)
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var router = scenario.PreferenceList[4];
        var conditions = scenario.Cluster.Network.Conditions;
        conditions.Isolate(new HashSet<string> { router.NodeId });
        scenario.RunUntil(
            () => scenario.PreferenceList.Take(3).All(replica => router.Engine!.Admin.IsSuspect(replica.NodeId)),
            "all replicas are suspect");
        conditions.Isolate(isHealed ? null : new HashSet<string> { router.NodeId });

        var result = Write(scenario, router, "value", Condition.NoValue);

        Assert.Equal((status, effect), (result.Status, result.Effect));
    }

    [Fact]
    public void Strong_read_succeeds_if_all_replicas_become_suspect_while_they_are_asked()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var (router, replicas) = (scenario.PreferenceList[4], scenario.PreferenceList.Take(3).ToList());
        Write(scenario, router, "value", Condition.NoValue);
        var network = scenario.Cluster.Network;
        network.Conditions.Block((from, _, request) => from == router.NodeId && request is not Ping, isUnreachable: true);
        network.OnRequestSending = (_, _, request) =>
        {
            if (request is Ping && replicas.TrueForAll(replica => router.Engine!.Admin.IsSuspect(replica.NodeId)))
            {
                network.Conditions.Heal();
            }
        };

        Assert.Equal(["value"], ReadLinearizable(scenario, router, Scenario.SomeKey));
    }

    [Fact]
    public void Proposer_that_resumes_does_not_repeat_a_write_that_went_around_it()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var (frozen, other) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        Write(scenario, frozen, "first", Condition.None);
        frozen.Process!.Pause();
        var write = WriteKey.Linearizable(Scenario.SomeKey, null, "second"u8.ToArray(), Condition.None);
        var second = scenario.Execute(other, write with { IdempotencyIdentity = new(7, 1) });

        frozen.Process.Resume();
        scenario.Run(TimeSpan.FromSeconds(5));

        Assert.Equal(OperationStatus.Written, second.Status);
        Assert.All(scenario.PreferenceList, node => Assert.Equal(second.Versions, Scenario.StoredAt(node)));
    }

    [Fact]
    public void In_progress_proposal_is_recovered_without_a_client_request()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[1];
        IsolateBeforeCommit(scenario, leader);
        Write(scenario, leader, "only", Condition.NoValue);

        scenario.Run(TimeSpan.FromSeconds(10));

        Assert.Equal(["only"], Scenario.ValuesOf(Scenario.StoredAt(other)));
    }

    [Fact]
    public void Strong_read_never_reports_a_key_as_missing_while_its_only_holder_is_down()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var remembers = scenario.PreferenceList[0];
        var forgets = scenario.PreferenceList[1];
        var missed = scenario.PreferenceList[2];
        missed.Crash();
        Assert.Equal(OperationStatus.Created, WriteWithRetries(scenario, remembers, "kept", Condition.NoValue).Status);
        remembers.Crash();
        forgets.LoseDisk();
        forgets.Start();
        missed.Start();
        scenario.Run(TimeSpan.FromSeconds(5));
        forgets.Crash();
        forgets.Start();
        scenario.Run(TimeSpan.FromSeconds(30));

        Assert.All([forgets, missed], node => Assert.NotEqual(OperationStatus.NotFound, Read(scenario, node).Status));
        remembers.Start();
        scenario.RunUntil(() => remembers.IsUp, "the replica with the last copy is up");
        scenario.RunUntil(() => Read(scenario, missed).Status == OperationStatus.Found, "the write is read again");
    }

    [Fact]
    public void In_progress_create_survives_the_reaping_of_an_earlier_tombstone()
    {
        using var scenario = Scenario.Start(Engine with { TombstoneGraceMs = 1_000 }, nodes: 3);
        var leader = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[1];
        scenario.Put(leader, "old", VersionVector.Empty, quorum: 3);
        scenario.Delete(leader);
        var heal = IsolateBeforeCommit(scenario, leader);
        Write(scenario, leader, "new", Condition.NoValue);
        scenario.Run(TimeSpan.FromMilliseconds(500));
        heal();

        scenario.Run(TimeSpan.FromSeconds(60));

        Assert.Equal(["new"], Scenario.ValuesOf(Read(scenario, other).Versions));
    }

    [Fact]
    public void Overwrite_by_a_partitioned_proposer_creates_no_sibling()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[1];
        var third = scenario.PreferenceList[2];
        var first = Write(scenario, leader, "first", Condition.NoValue);
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { leader.NodeId });
        scenario.Run(TimeSpan.FromSeconds(2));
        Assert.Equal(OperationStatus.Written, scenario.Put(other, "plain", first.CausalContext).Status);
        Assert.Equal(["plain"], Scenario.ValuesOf(Read(scenario, other).Versions));

        Assert.Equal(OperationStatus.QuorumNotReached, Write(scenario, leader, "overwrites", Condition.None).Status);
        third.Crash();
        scenario.Cluster.Network.Conditions.Isolate(null);
        scenario.Run(TimeSpan.FromSeconds(20));

        Assert.Single(Scenario.ValuesOf(Read(scenario, other).Versions));
    }

    [Fact]
    public void Concurrent_overwrites_complete_as_soon_as_all_replicas_respond()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var began = scenario.Now;

        var results = scenario.ExecuteAll(Enumerable.Range(0, 32)
            .Select(i => (scenario.PreferenceList[0], (KeyOperation)WriteKey.Linearizable(
            Scenario.SomeKey, quorum: 3, Encoding.UTF8.GetBytes($"{i}"), Condition.None))));

        Assert.All(results, result => Assert.Equal((OperationStatus.Written, 3), (result.Status, result.Responders.Length)));

        // Check that all writes together took at most one poll interval of the failure detector. That shows that each completed as soon as
        // the replicas responded, without waiting for a timer.
        Assert.InRange(scenario.Now - began, TimeSpan.Zero, FailureDetector.PollInterval);
    }

    [Theory]
    [InlineData(-3_600)]
    [InlineData(3_600)]
    public void Conditional_writes_succeed_despite_wall_clock_jumps(int seconds)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var last = Write(scenario, scenario.PreferenceList[0], "0", Condition.NoValue);
        for (var number = 1; number <= 6; number++)
        {
            scenario.PreferenceList[number % 3].WallClock.Skew += TimeSpan.FromSeconds(seconds);

            last = Write(scenario, scenario.PreferenceList[(number + 1) % 3], $"{number}", IfMatch(last));

            Assert.Equal(OperationStatus.Written, last.Status);
        }
    }

    private static OperationResult Write(Scenario scenario, SimulatedNode at, string value, Condition expected) =>
        scenario.Execute(at, WriteKey.Linearizable(Scenario.SomeKey, null, Encoding.UTF8.GetBytes(value), expected));

    /// <summary>Retries a write that failed without effect, which happens until the peers suspect the unreachable node.</summary>
    private static OperationResult WriteWithRetries(Scenario scenario, SimulatedNode at, string value, Condition expected)
    {
        OperationResult? result = null;
        for (var tries = 0;
             tries < 5 && result is null or { Status: OperationStatus.QuorumNotReached, Effect: OperationEffect.None };
             tries++)
        {
            scenario.Run(TimeSpan.FromSeconds(1));
            result = Write(scenario, at, value, expected);
        }

        return result!;
    }

    private static OperationResult Read(Scenario scenario, SimulatedNode at) =>
        scenario.Execute(at, new ReadKey(Scenario.SomeKey, null) { IsLinearizable = true });

    /// <summary>Isolates a proposer just before it commits a proposal that the other replicas have accepted.</summary>
    /// <returns>An action that heals the network partition.</returns>
    private static Action IsolateBeforeCommit(Scenario scenario, SimulatedNode node)
    {
        var network = scenario.Cluster.Network;
        network.OnRequestSending = (from, _, request) =>
        {
            if (from == node.NodeId && request.IsCommit())
            {
                network.Conditions.Isolate(new HashSet<string> { node.NodeId });
            }
        };
        return () =>
        {
            network.OnRequestSending = null;
            network.Conditions.Isolate(null);
        };
    }
}
