using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

public class LinearizableOperationTests
{
    [Fact]
    public void Conditional_writes_create_a_key_once_and_then_require_its_current_ETag()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions());
        var created = WriteLinearizable(cluster, cluster.PreferenceList[0], "1", Condition.NoValue);
        Assert.Equal(OperationStatus.Created, created.Status);
        var rejected = WriteLinearizable(cluster, cluster.PreferenceList[4], "2", Condition.NoValue);
        Assert.Equal((OperationStatus.ConditionFailed, "1"), (rejected.Status, Assert.Single(Scenario.ValuesOf(rejected.Versions))));

        var replaced = WriteLinearizable(cluster, cluster.PreferenceList[3], "3", IfMatch(created));
        Assert.Equal((OperationStatus.Written, "3"), (replaced.Status, Assert.Single(Scenario.ValuesOf(replaced.Versions))));
        Assert.Equal(OperationStatus.ConditionFailed, WriteLinearizable(cluster, cluster.PreferenceList[1], "4", IfMatch(created)).Status);

        var read = cluster.Execute(cluster.PreferenceList[2], new ReadKey(Scenario.SomeKey, null) { IsLinearizable = true });
        Assert.Equal(RecordTag.Of(replaced.Versions), RecordTag.Of(read.Versions));
        Assert.Equal(RecordTag.Of(replaced.Versions), RecordTag.Of(cluster.Get(cluster.PreferenceList[1]).Versions));
        Assert.Equal(OperationStatus.Deleted, WriteLinearizable(cluster, cluster.PreferenceList[2], null, IfMatch(read)).Status);
        Assert.Equal(OperationStatus.NotFound, cluster.Get(cluster.PreferenceList[1]).Status);
    }

    [Fact]
    public void Exactly_one_of_many_concurrent_creates_on_all_nodes_succeeds()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions());
        var results = cluster.ExecuteAll(
            Enumerable.Range(0, 40).Select(i => (cluster.PreferenceList[i % 5], (KeyOperation)CreateWrite($"{i}", Condition.NoValue))));

        var created = Assert.Single(results, result => result.Status == OperationStatus.Created);
        Assert.All(results.Where(result => result != created), result =>
            Assert.Equal(
                (OperationStatus.ConditionFailed, RecordTag.Of(created.Versions)), (result.Status, RecordTag.Of(result.Versions))));
    }

    [Fact]
    public void Retried_request_returns_the_result_of_the_first_attempt()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions());
        var create =
            WriteKey.Linearizable(Scenario.SomeKey, null, "1"u8.ToArray(), Condition.NoValue) with { IdempotencyIdentity = new(7, 1) };
        var first = cluster.Execute(cluster.PreferenceList[0], create);
        WriteLinearizable(cluster, cluster.PreferenceList[1], "2", IfMatch(first));

        var again = cluster.Execute(cluster.PreferenceList[3], create);
        Assert.Equal((OperationStatus.Created, RecordTag.Of(first.Versions)), (again.Status, RecordTag.Of(again.Versions)));
        Assert.Equal("2", Assert.Single(Scenario.ValuesOf(cluster.Get(cluster.PreferenceList[2]).Versions)));
    }

    [Fact]
    public void Request_retried_several_times_on_a_new_proposer_is_not_executed_again()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions(), quorum: new QuorumSettings(5, 3, 3));
        var create =
            WriteKey.Linearizable(Scenario.SomeKey, null, "1"u8.ToArray(), Condition.NoValue) with { IdempotencyIdentity = new(7, 1) };
        cluster.PreferenceList[2].Crash();
        Assert.Equal(OperationStatus.Created, cluster.Execute(cluster.PreferenceList[0], create).Status);
        Assert.Equal(OperationStatus.Deleted, WriteLinearizable(cluster, cluster.PreferenceList[0], null, Condition.AnyValue).Status);

        // Make the replica that missed the request the new proposer.
        cluster.PreferenceList[0].Crash();
        cluster.PreferenceList[1].Crash();
        cluster.PreferenceList[2].Start();
        cluster.Run(TimeSpan.FromSeconds(3));
        for (var times = 0; times < 3; times++)
        {
            Assert.Equal(OperationStatus.Created, cluster.Execute(cluster.PreferenceList[2], create).Status);
            Assert.Equal(OperationStatus.NotFound, cluster.Get(cluster.PreferenceList[3]).Status);
        }
    }

    [Fact]
    public void Retried_write_succeeds_only_once_W_replicas_have_stored_it()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions(), quorum: new QuorumSettings(3, 1, 3));
        var create =
            WriteKey.Linearizable(Scenario.SomeKey, null, "1"u8.ToArray(), Condition.NoValue) with { IdempotencyIdentity = new(7, 1) };
        cluster.PreferenceList[2].Crash();
        Assert.Equal(OperationStatus.QuorumNotReached, cluster.Execute(cluster.PreferenceList[0], create).Status);

        // Retry the write at another replica. That replica finds that Paxos has already chosen the write, but must not report success,
        // because one of the W = 3 replicas is still down.
        cluster.PreferenceList[2].Start();
        cluster.PreferenceList[0].Crash();
        cluster.Run(TimeSpan.FromSeconds(3));
        Assert.Equal(OperationStatus.QuorumNotReached, cluster.Execute(cluster.PreferenceList[1], create).Status);

        cluster.PreferenceList[0].Start();
        cluster.Run(TimeSpan.FromSeconds(3));
        Assert.Equal(OperationStatus.Created, cluster.Execute(cluster.PreferenceList[0], create).Status);
        Assert.All(cluster.PreferenceList.Take(3), node => Assert.True(Scenario.StoredAt(node).IsLive));
    }

    [Fact]
    public void Key_whose_tombstone_was_just_reaped_can_be_created()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions { TombstoneGraceMs = 1_000 });
        for (var round = 0; round < 3; round++)
        {
            var created = WriteLinearizable(cluster, cluster.PreferenceList[0], $"{round}", Condition.NoValue);
            Assert.Equal(OperationStatus.Created, created.Status);
            Assert.Equal(OperationStatus.Deleted, WriteLinearizable(cluster, cluster.PreferenceList[1], null, IfMatch(created)).Status);
            cluster.RunUntil(() => cluster.PreferenceList.All(node => Scenario.StoredAt(node).IsEmpty), "the tombstone is reaped");
        }
    }

    [Fact]
    public void Next_replica_becomes_the_proposer_when_the_first_crashes()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions());
        var created = WriteLinearizable(cluster, cluster.PreferenceList[0], "1", Condition.NoValue);
        cluster.PreferenceList[0].Crash();
        cluster.Run(TimeSpan.FromSeconds(3));

        var replaced = WriteLinearizable(cluster, cluster.PreferenceList[3], "2", IfMatch(created));
        Assert.Equal((OperationStatus.Written, "2"), (replaced.Status, Assert.Single(Scenario.ValuesOf(replaced.Versions))));
    }

    private static Condition IfMatch(OperationResult result) =>
        Condition.None with { IfMatchTags = [RecordTag.Of(result.Versions)!.Value] };

    private static OperationResult WriteLinearizable(Scenario cluster, SimulatedNode at, string? value, Condition expected) =>
        cluster.Execute(at, CreateWrite(value, expected));

    private static WriteKey CreateWrite(string? value, Condition expected) =>
        WriteKey.Linearizable(
            Scenario.SomeKey, null, value is null ? (ReadOnlyMemory<byte>?)null : Encoding.UTF8.GetBytes(value), expected);
}
