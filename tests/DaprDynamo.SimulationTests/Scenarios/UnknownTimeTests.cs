using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// A node that does not know the cluster time cannot tell whether a value with a TTL has expired, so it must report the value neither as
/// present nor as absent.
/// </summary>
public class UnknownTimeTests
{
    private static readonly StorageNodeOptions Engine = new();
    private static readonly Key SomeKey = Scenario.SomeKey;
    private static readonly ReadOnlyMemory<byte> Value = "1"u8.ToArray();

    [Fact]
    public void Operations_on_values_with_a_TTL_are_rejected_while_cluster_time_is_unknown()
    {
        using var scenario = Scenario.Start(Engine);
        var created = Create(scenario, ttlSeconds: 1);
        StopNodesAndRestartMinority(scenario, scenario.PreferenceList[0], scenario.PreferenceList[1]);
        var stored = Scenario.StoredAt(scenario.PreferenceList[0]);

        foreach (var operation in OperationsThatDependOn(created))
        {
            foreach (var node in scenario.PreferenceList.Take(2))
            {
                var result = scenario.Execute(node, operation);
                Assert.Equal((operation, OperationStatus.NotServing, OperationEffect.None), (operation, result.Status, result.Effect));
                Assert.True(result.Versions.IsEmpty);
                Assert.Equal(stored, Scenario.StoredAt(node));
            }
        }

        scenario.PreferenceList[2].Start();
        scenario.RunUntil(() => scenario.PreferenceList.Take(3).All(KnowsTime), "a majority knows the time");
        Assert.Equal(OperationStatus.NotFound, scenario.Get(scenario.PreferenceList[0]).Status);
    }

    [Fact]
    public void Restarted_minority_without_cluster_time_serves_values_that_have_no_TTL()
    {
        using var scenario = Scenario.Start(Engine);
        var created = Create(scenario, ttlSeconds: 0);
        var node = scenario.PreferenceList[0];
        StopNodesAndRestartMinority(scenario, node, scenario.PreferenceList[1]);

        Assert.Null(node.Engine!.NotReadyReason);
        Assert.Equal(OperationStatus.Found, scenario.Get(node).Status);
        Assert.Equal(OperationStatus.Found, scenario.Execute(node, new ReadKey(SomeKey, null) { IsLinearizable = true }).Status);
        Assert.Equal(OperationStatus.AlreadyExists, scenario.Execute(node, WriteKey.Create(SomeKey, null, Value)).Status);
        Assert.Equal(OperationStatus.Written, scenario.Execute(node, WriteKey.Linearizable(SomeKey, null, Value, IfMatch(created))).Status);
        Assert.Equal(OperationStatus.Deleted, scenario.Delete(node).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Write_that_does_not_depend_on_the_old_value_succeeds_without_cluster_time(bool isOverwrite)
    {
        using var scenario = Scenario.Start(Engine);
        var created = Create(scenario, ttlSeconds: 1);
        var node = scenario.PreferenceList[0];
        StopNodesAndRestartMinority(scenario, node, scenario.PreferenceList[1]);

        var write = isOverwrite
            ? WriteKey.Linearizable(SomeKey, null, Value, Condition.None)
            : WriteKey.Put(SomeKey, null, Value, created.CausalContext);

        Assert.Equal(OperationStatus.Written, scenario.Execute(node, write).Status);
        Assert.Equal(OperationStatus.Found, scenario.Get(node).Status);
    }

    [Fact]
    public void Listing_flags_a_partition_with_TTL_keys_as_uncertain_if_cluster_time_is_unknown()
    {
        using var scenario = Scenario.Start(Engine, quorum: new QuorumSettings(5, 2, 2));
        Create(scenario, ttlSeconds: 1);
        StopNodesAndRestartMinority(scenario, scenario.PreferenceList[0], scenario.PreferenceList[1]);

        var page = List(scenario, scenario.PreferenceList[0]);

        Assert.Equal(scenario.Cluster.View.Settings.Space.PartitionOf(SomeKey), Assert.Single(page.PartitionsBelowReadQuorum));
    }

    [Fact]
    public void Listing_omits_an_expired_key_even_if_replicas_without_cluster_time_return_it()
    {
        using var scenario = Scenario.Start(Engine, nodes: 7);
        Create(scenario, ttlSeconds: 1);
        var survivor = scenario.PreferenceList[3];
        StopNodesAndRestartMinority(scenario, [scenario.PreferenceList[0], scenario.PreferenceList[1]], survivor);

        Assert.Empty(List(scenario, survivor).Keys);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Node_still_knows_the_cluster_time_after_most_members_fail()
    {
        using var scenario = Scenario.Start(Engine);
        Create(scenario, ttlSeconds: 600);
        var survivor = scenario.PreferenceList[0];
        StopNodesAndRestartMinority(scenario, [], survivor);

        scenario.Run(TimeSpan.FromMinutes(2));
        Assert.Equal(OperationStatus.Found, scenario.Get(survivor, quorum: 1).Status);
        scenario.Run(TimeSpan.FromMinutes(8));
        Assert.Equal(OperationStatus.NotFound, scenario.Get(survivor, quorum: 1).Status);
    }

    [Fact]
    public void Linearizable_operation_fails_over_to_a_replica_that_knows_the_cluster_time()
    {
        using var scenario = Scenario.Start(Engine);
        Create(scenario, ttlSeconds: 1);
        StopNodesAndRestartMinority(scenario, [scenario.PreferenceList[0]], survivor: scenario.PreferenceList[1]);

        var read = scenario.Execute(scenario.PreferenceList[0], new ReadKey(SomeKey, null) { IsLinearizable = true });

        Assert.Equal((OperationStatus.NotFound, scenario.PreferenceList[1].NodeId), (read.Status, read.Coordinator));
    }

    [Fact]
    public void Forwarded_create_fails_over_to_a_replica_that_knows_the_cluster_time()
    {
        using var scenario = Scenario.Start(Engine, nodes: 7);
        Create(scenario, ttlSeconds: 1);
        StopNodesAndRestartMinority(
            scenario, [scenario.PreferenceList[0], scenario.PreferenceList[3]], survivor: scenario.PreferenceList[1]);

        var created = scenario.Execute(scenario.PreferenceList[3], WriteKey.Create(SomeKey, null, Value));

        Assert.Equal((OperationStatus.Created, scenario.PreferenceList[1].NodeId), (created.Status, created.Coordinator));
    }

    [Fact]
    public void Restarted_node_becomes_ready_only_after_learning_the_cluster_time()
    {
        // Raise the heartbeat timeout, so that peers do not consider the node down when this test slows its network. The added latency must
        // only prevent the node from estimating the cluster time.
        using var scenario = Scenario.Start(Engine with { HeartbeatTimeoutMs = 3_000 }, nodes: 3);
        var node = scenario.PreferenceList[0];
        node.Crash();
        var speedUp = scenario.Cluster.Network.Conditions.AddLatency(node.NodeId, TimeSpan.FromMilliseconds(550));
        node.Start();

        scenario.RunUntil(() => node.Engine?.NotReadyReason?.Contains("cluster time", StringComparison.Ordinal) == true, "the node waits");
        speedUp();
        scenario.RunUntil(() => node.Engine!.NotReadyReason is null, "the node is ready");

        Assert.True(KnowsTime(node));
    }

    private static IEnumerable<KeyOperation> OperationsThatDependOn(OperationResult created)
    {
        var laterMs = created.Versions.ExpiresAtMs + 3_600_000;
        return
        [
            new ReadKey(SomeKey, null),
            new ReadKey(SomeKey, null) { IsLinearizable = true },
            new ReadKey(SomeKey, null) { ExtendExpiryToMs = laterMs },
            new ReadKey(SomeKey, null) { ExtendExpiryToMs = laterMs, IsLinearizable = true, RenewalCondition = IfMatch(created) },
            WriteKey.Create(SomeKey, null, Value),
            WriteKey.Put(SomeKey, null, Value, created.CausalContext) with { KeepsExpiry = true, Expected = Condition.AnyValue },
            WriteKey.Delete(SomeKey, null, seen: null),
            WriteKey.Linearizable(SomeKey, null, Value, Condition.NoValue),
            WriteKey.Linearizable(SomeKey, null, Value, IfMatch(created)),
            WriteKey.Linearizable(SomeKey, null, Value, Condition.AnyValue) with { KeepsExpiry = true },
            WriteKey.Linearizable(SomeKey, null, value: null, Condition.None),
        ];
    }

    private static Condition IfMatch(OperationResult seen) =>
        Condition.AnyValue with { IfMatchTags = [RecordTag.Of(seen.Versions)!.Value] };

    private static bool KnowsTime(SimulatedNode node) => node.Engine is { NotServingReason: null, ClusterTimeMs: not null };

    /// <summary>Creates the key on all of its replicas, with the given TTL in seconds; 0 means no TTL.</summary>
    private static OperationResult Create(Scenario scenario, int ttlSeconds)
    {
        var expiresAtMs = ttlSeconds == 0 ? 0 : scenario.PreferenceList[0].Engine!.ClusterTimeMs!.Value + (ttlSeconds * 1_000);
        var created =
            scenario.Execute(scenario.PreferenceList[0], WriteKey.Create(SomeKey, quorum: 5, Value) with { ExpiresAtMs = expiresAtMs });
        Assert.Equal(OperationStatus.Created, created.Status);
        return created;
    }

    private static void StopNodesAndRestartMinority(Scenario scenario, SimulatedNode first, SimulatedNode second) =>
        StopNodesAndRestartMinority(scenario, [first, second], survivor: null);

    /// <summary>
    /// Stops all nodes except the survivor, and then restarts the given ones, which are too few to establish the cluster time.
    /// </summary>
    private static void StopNodesAndRestartMinority(Scenario scenario, SimulatedNode[] restarted, SimulatedNode? survivor)
    {
        scenario.Cluster.Nodes.Where(node => node != survivor).ToList().ForEach(static node => node.Crash());
        Array.ForEach(restarted, static node => node.Start());
        scenario.Run(TimeSpan.FromSeconds(30));
        Assert.All(restarted, static node => Assert.True(node.Engine is { NotServingReason: null, ClusterTimeMs: null }));
    }

    private static KeyPage List(Scenario scenario, SimulatedNode at) => scenario.Invoke(at, static node => node.Engine!.Keys.ListKeysAsync(
        range: default, 10, ScanEffort.Thorough, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), CancellationToken.None));
}
