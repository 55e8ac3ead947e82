using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Simulation.Time;
using DaprDynamo.SimulationTests.Scenarios;
using DaprDynamo.SimulationTests.Transactions;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Tests renewals and deletes without a clock: they are ordered with linearizable writes, but need no majority.</summary>
public class OrderedWriteTests
{
    private const int RaceCount = 60;

    private static readonly Key Key = Scenario.SomeKey;
    private static readonly long FirstExpiryMs = SimulatedClock.UnixMsAt(TimeSpan.FromHours(1));
    private static readonly long RenewedExpiryMs = SimulatedClock.UnixMsAt(TimeSpan.FromHours(2));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Delete_beside_an_increment_acts_like_one_of_their_orders(bool isFirstPatch)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions());

        var outcomes = Race(scenario, isFirstPatch, Delete, (key, _) => Increment(key))
            .Select(race => (race.First.Status, Seen: ValueOf(race.Second), Final: ValueOf(race.Final)));

        Assert.Equal(
            [(OperationStatus.Deleted, "1", "1"), (OperationStatus.Deleted, "101", "")],
            outcomes.Distinct().OrderBy(outcome => outcome.Seen, StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("patch", false)]
    [InlineData("patch", true)]
    [InlineData("overwrite", false)]
    [InlineData("overwrite", true)]
    [InlineData("put with a clock", false)]
    [InlineData("put with a clock", true)]
    public void Write_that_keeps_the_expiry_does_not_undo_a_renewal(string kind, bool isFirstLinearizableWrite)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions());

        var races = Race(scenario, isFirstLinearizableWrite, Renewal, (key, seen) => kind switch
        {
            "patch" => Increment(key),
            "overwrite" => WriteKey.Linearizable(key, null, "101"u8.ToArray(), Condition.AnyValue) with { KeepsExpiry = true },
            _ => WriteKey.Put(key, null, "101"u8.ToArray(), seen) with { KeepsExpiry = true, Expected = Condition.AnyValue },
        });

        Assert.All(races, race => Assert.Equal(
            (OperationStatus.Found, OperationStatus.Written, "101", RenewedExpiryMs),
            (race.First.Status, race.Second.Status, ValueOf(race.Final), race.Final.Versions.ExpiresAtMs)));
    }

    [Fact]
    public void Key_without_linearizable_writes_gets_no_register_and_keeps_its_ETag()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions());
        var created = Create(scenario, Key, isLinearizable: false);
        var at = scenario.PreferenceList[4];

        var (renewed, deleted, repeated) =
            (scenario.Execute(at, Renewal(Key)), scenario.Execute(at, Delete(Key)), scenario.Execute(at, Delete(Key)));

        Assert.Equal((RecordTag.Of(created.Versions), RenewedExpiryMs), (RecordTag.Of(renewed.Versions), renewed.Versions.ExpiresAtMs));
        Assert.Equal((OperationStatus.Deleted, OperationStatus.NotFound), (deleted.Status, repeated.Status));
        Assert.All(scenario.Cluster.Nodes, node => Assert.Null(RegisterAt(node, Key)));
    }

    [Theory]
    [InlineData(1, Feature.Release9, true)]
    [InlineData(2, Feature.Release9, false)]
    [InlineData(0, Feature.Release9Held, true)]
    public void Renewal_and_delete_succeed_without_delay_and_are_ordered_if_possible(int downCount, Feature feature, bool isOrdered)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), feature: feature);
        var nodes = scenario.PreferenceList;
        Create(scenario, Key, isLinearizable: true);
        nodes.Take(downCount).ToList().ForEach(node => node.Process!.Pause());
        scenario.Run(TimeSpan.FromSeconds(10));
        var startedAt = scenario.Now;

        var (renewed, deleted) = (scenario.Execute(nodes[4], Renewal(Key)), scenario.Execute(nodes[4], Delete(Key)));

        Assert.Equal((RenewedExpiryMs, isOrdered), (renewed.Versions.ExpiresAtMs, renewed.IsOrdered));
        Assert.Equal((OperationStatus.Deleted, isOrdered), (deleted.Status, deleted.IsOrdered));
        Assert.InRange(scenario.Now - startedAt, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(0, 4)]
    [InlineData(2, 2)]
    [InlineData(2, 4)]
    public void Delete_falls_back_if_the_majority_has_frozen_unnoticed(int survivor, int position)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions());
        var nodes = scenario.PreferenceList;
        Create(scenario, Key, isLinearizable: true);
        nodes.Take(3).Except([nodes[survivor]]).ToList().ForEach(node => node.Process!.Pause());
        scenario.Run(TimeSpan.FromMilliseconds(100));

        var deleted = scenario.Execute(nodes[position], Delete(Key));

        Assert.Equal((OperationStatus.Deleted, false), (deleted.Status, deleted.IsOrdered));
    }

    [Fact]
    public void Delete_stays_ordered_if_replicas_answer_reads_while_their_pings_are_slow()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3, quorum: new(3, 1, 1));
        Create(scenario, Key, isLinearizable: true);
        scenario.Run(TimeSpan.FromMilliseconds(100));

        // Delay only the probe's two pings. The first read ends the delay.
        var (pingCount, endDelay) = (0, (Action?)null);
        scenario.Cluster.Network.OnRequestSending = (from, _, request) =>
        {
            endDelay?.Invoke();
            var isProbe = request is Ping && ++pingCount <= 2;
            endDelay = isProbe ? scenario.Cluster.Network.Conditions.AddLatency(from, TimeSpan.FromMilliseconds(800)) : null;
        };

        var deleted = scenario.Invoke(scenario.PreferenceList[0], static async node =>
        {
            var deadline = Deadline.After(TimeSpan.FromSeconds(5), node.Clock!);
            var deleting = node.Engine!.Keys.ExecuteAsync(Delete(Key), deadline, CancellationToken.None);
            while (!deleting.IsCompleted)
            {
                await node.Engine.Keys.ExecuteAsync(new ReadKey(Key.FromText("other"), Quorum: 3), deadline, CancellationToken.None);
            }

            return await deleting;
        });

        Assert.Equal((OperationStatus.Deleted, true), (deleted.Status, deleted.IsOrdered));
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(2, 1)]
    public void Writes_avoid_replicas_that_have_frozen_unnoticed(int frozenCount, int? quorum)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var nodes = scenario.PreferenceList;
        var seen = Create(scenario, Key, isLinearizable: false).CausalContext;
        nodes.Take(frozenCount).ToList().ForEach(node => node.Process!.Pause());
        scenario.Run(TimeSpan.FromMilliseconds(100));
        var startedAt = scenario.Now;
        KeyOperation[] writes =
        [
            WriteKey.Put(Key, null, "1"u8.ToArray(), seen) with { KeepsExpiry = true, Expected = Condition.AnyValue },
            Renewal(Key),
            Delete(Key),
        ];

        var statuses = writes.Select(write => scenario.Execute(nodes[2], write with { Quorum = quorum }).Status).ToList();

        Assert.Equal([OperationStatus.Written, OperationStatus.Found, OperationStatus.Deleted], statuses);
        Assert.InRange(scenario.Now - startedAt, TimeSpan.Zero, TimeSpan.FromSeconds(2));
    }

    [Fact]
    public void Acknowledged_renewal_does_not_extend_a_later_value_when_a_frozen_proposer_wakes()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var nodes = scenario.PreferenceList;
        Create(scenario, Key, isLinearizable: true);
        nodes[0].Process!.Pause();
        scenario.Run(TimeSpan.FromMilliseconds(100));
        var overwrite = WriteKey.Linearizable(Key, null, "1"u8.ToArray(), Condition.None) with
        {
            ExpiresAtMs = FirstExpiryMs,
            IdempotencyIdentity = new(1, Fingerprint: 1),
        };

        var (renewed, written) = (scenario.Execute(nodes[1], Renewal(Key)), scenario.Execute(nodes[1], overwrite));
        nodes[0].Process!.Resume();
        scenario.Run(TimeSpan.FromSeconds(5));

        Assert.Equal((OperationStatus.Found, OperationStatus.Written), (renewed.Status, written.Status));
        Assert.Equal(FirstExpiryMs, scenario.Get(nodes[1], quorum: 3).Versions.ExpiresAtMs);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Operation_applies_to_a_value_that_only_the_receiving_replica_has(bool isDelete)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { ExchangeIntervalMs = 600_000 }, nodes: 3);
        foreach (var (index, key) in ManyKeys.Of(6).Index())
        {
            var at = scenario.ReplicasOf(key)[1 + (index % 2)];
            var unblock = scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request is MergeReplica);
            scenario.Execute(at, WriteKey.Create(key, quorum: 1, "1"u8.ToArray()) with { ExpiresAtMs = FirstExpiryMs });
            unblock();

            var result = scenario.Execute(at, (isDelete ? Delete(key) : Renewal(key)) with { Quorum = 1 });

            Assert.Equal(isDelete ? OperationStatus.Deleted : OperationStatus.Found, result.Status);
            Assert.Equal(isDelete ? 0 : RenewedExpiryMs, scenario.Execute(at, new ReadKey(key, Quorum: 3)).Versions.ExpiresAtMs);
        }
    }

    [Fact]
    public void Delete_that_may_still_be_chosen_does_not_fall_back()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions());
        Create(scenario, Key, isLinearizable: true);
        var proposer = scenario.PreferenceList[0];
        var isProposed = false;
        scenario.Cluster.Network.Conditions.Block((_, _, request) =>
        {
            isProposed |= request.Unbundle().Any(static part => part is AcceptRequest);
            return isProposed && request.Unbundle().Any(static part => part is IAcceptorRequest);
        });

        var deleted = scenario.Execute(proposer, Delete(Key));

        Assert.Equal((OperationStatus.QuorumNotReached, OperationEffect.Unknown), (deleted.Status, deleted.Effect));
        Assert.True(Scenario.StoredAt(proposer).IsLive);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public void Delete_does_not_bypass_a_transaction_that_keeps_the_key_locked(int position)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions());
        Create(scenario, Key, isLinearizable: false);
        var proposer = scenario.PreferenceList[0];
        var anchor = ManyKeys.Of(100).First(key => !scenario.ReplicasOf(key).Contains(proposer));
        scenario.Lock(Key, "2", anchor, scenario.Begin(anchor));
        scenario.Cluster.Network.Conditions.Block(
            (_, _, request) => request.Unbundle().Any(static part => part is CoordinateOperation { Operation: TransactionStep }));

        var deleted = scenario.Execute(scenario.PreferenceList[position], Delete(Key));

        Assert.Equal((OperationStatus.QuorumNotReached, OperationEffect.None), (deleted.Status, deleted.Effect));
        Assert.True(Scenario.StoredAt(proposer).IsLive);
    }

    [Theory]
    [InlineData(true, OperationStatus.QuorumNotReached)]
    [InlineData(false, OperationStatus.Found)]
    public void Direct_write_that_a_rival_prepare_has_overtaken_repeats_only_a_renewal(bool isDelete, OperationStatus expected)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var nodes = scenario.PreferenceList;
        Create(scenario, Key, isLinearizable: false);
        scenario.Cluster.Network.OnRequestSending += (_, to, request) =>
        {
            if (request.Unbundle().Any(static part => part is DirectWriteRequest))
            {
                Put(scenario.NodeOf(to), Key, Register.Empty.WithPromise(new(Number: 1, ProposerId: 1)));
            }
        };

        var result = scenario.Execute(nodes[0], isDelete ? Delete(Key) : Renewal(Key));

        Assert.Equal((expected, true), (result.Status, result.IsOrdered));
        Assert.Equal(isDelete ? OperationEffect.Unknown : OperationEffect.None, result.Effect);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Quorum_of_all_replicas_finds_a_value_on_any_one_and_changes_all(bool isDelete)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { ExchangeIntervalMs = 600_000 }, nodes: 3);
        foreach (var (index, key) in ManyKeys.Of(6).Index())
        {
            var replicas = scenario.ReplicasOf(key);
            var unblock = scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request is MergeReplica);
            var put = WriteKey.Put(key, quorum: 1, "1"u8.ToArray(), VersionVector.Empty) with { ExpiresAtMs = FirstExpiryMs };
            scenario.Execute(replicas[1 + (index % 2)], put);
            unblock();

            var result = scenario.Execute(replicas[0], (isDelete ? Delete(key) : Renewal(key)) with { Quorum = 3 });

            Assert.Equal((isDelete ? OperationStatus.Deleted : OperationStatus.Found, 3), (result.Status, result.Responders.Length));
            Assert.All(replicas, node => Assert.Equal(result.Versions, StoredPages.RecordOf(node.Disk.DurableStore, key)?.Versions));
        }
    }

    [Theory]
    [InlineData(3, OperationStatus.QuorumNotReached, "100")]
    [InlineData(5, OperationStatus.Deleted, "")]
    public void Delete_with_a_quorum_of_all_replicas_needs_a_fallback_for_one_that_is_down(int nodes, OperationStatus expected, string left)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes);
        var proposer = scenario.PreferenceList[0];
        Create(scenario, Key, isLinearizable: true);
        scenario.PreferenceList[2].Crash();
        scenario.Run(TimeSpan.FromSeconds(5));

        var deleted = scenario.Execute(proposer, Delete(Key) with { Quorum = 3 });

        Assert.Equal((expected, left), (deleted.Status, string.Concat(ReadLinearizable(scenario, proposer, Key))));
    }

    private static KeyOperation Delete(Key key) => WriteKey.Delete(key, quorum: null, seen: null);

    private static KeyOperation Renewal(Key key) => new ReadKey(key, Quorum: null) { ExtendExpiryToMs = RenewedExpiryMs };

    private static WriteKey Increment(Key key)
    {
        var patch = Patch.Parse(PatchFormat.JsonPatch, Encoding.UTF8.GetBytes("""[{"op":"increment","path":"","value":1}]"""));
        return WriteKey.Linearizable(key, null, null, Condition.None).WithPatch(patch with { MayCreate = true, MaxResultSizeBytes = 100 });
    }

    private static string ValueOf(OperationResult result) => string.Join('+', Scenario.ValuesOf(result.Versions));

    private static OperationResult Create(Scenario scenario, Key key, bool isLinearizable)
    {
        var create = WriteKey.Create(key, null, "100"u8.ToArray()) with { ExpiresAtMs = FirstExpiryMs, IsLinearizable = isLinearizable };
        var created = scenario.Execute(scenario.AnyNode(), create);
        scenario.RunUntil(
            () => scenario.ReplicasOf(key).All(node => StoredPages.RecordOf(node.Disk.DurableStore, key) is not null),
            "all replicas have the value");
        return created;
    }

    /// <summary>Runs two operations on many new keys, through different nodes, with up to 15 ms between them in either order.</summary>
    private static List<(OperationResult First, OperationResult Second, OperationResult Final)> Race(
        Scenario scenario, bool isCreatedByQuorumWrite, Func<Key, KeyOperation> first, Func<Key, VersionVector, KeyOperation> second)
    {
        var nodes = scenario.Cluster.Nodes;
        return [.. ManyKeys.Of(RaceCount).Select((key, index) =>
        {
            var seen = Create(scenario, key, isLinearizable: !isCreatedByQuorumWrite).CausalContext;
            var one = Start(nodes[index % nodes.Count], first(key), delayMs: 15);
            var other = Start(nodes[index / 3 % nodes.Count], second(key, seen), delayMs: index / 2);
            scenario.RunUntil(() => one.IsCompleted && other.IsCompleted, "both operations have completed");
            return (one.Result, other.Result, scenario.Execute(nodes[0], new ReadKey(key, Quorum: 3)));
        })];

        Task<OperationResult> Start(SimulatedNode at, KeyOperation operation, int delayMs) =>
            scenario.Invoke(at, node => Task.FromResult(ExecuteAsync(node, operation, delayMs)));

        static async Task<OperationResult> ExecuteAsync(SimulatedNode node, KeyOperation operation, int delayMs)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(delayMs), node.Clock!);
            return await node.Engine!.Keys.ExecuteAsync(operation, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), default);
        }
    }
}
