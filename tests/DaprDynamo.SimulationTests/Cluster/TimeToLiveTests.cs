using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Tests the expiry of values in a complete cluster.</summary>
public class TimeToLiveTests
{
    private static readonly TimeSpan Years = TimeSpan.FromDays(1_000);

    [Fact]
    public void Renewal_names_the_fallback_that_served_its_read()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 5);
        var walk = scenario.PreferenceList;
        var nowMs = walk[0].Engine!.ClusterTimeMs!.Value;
        var put = WriteKey.Put(Scenario.SomeKey, quorum: 3, "1"u8.ToArray(), VersionVector.Empty) with { ExpiresAtMs = nowMs + 60_000 };
        scenario.Execute(walk[0], put);
        walk[1].Crash();
        walk[2].Crash();
        scenario.Run(TimeSpan.FromSeconds(10));

        var renewed = scenario.Execute(walk[0], new ReadKey(Scenario.SomeKey, Quorum: null) { ExtendExpiryToMs = nowMs + 120_000 });

        Assert.Equal(OperationStatus.Found, renewed.Status);
        Assert.Contains(walk[3].NodeId, renewed.Responders);
    }

    [Fact]
    public void Value_is_not_found_on_any_node_after_its_TTL()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions());
        cluster.Run(TimeSpan.FromSeconds(2));
        Assert.Equal(OperationStatus.Created, Create(cluster, cluster.PreferenceList[3], "1", seconds: 10).Status);
        Assert.Equal(OperationStatus.AlreadyExists, Create(cluster, cluster.PreferenceList[1], "2", seconds: 10).Status);

        cluster.Run(TimeSpan.FromSeconds(9));
        Assert.All(cluster.PreferenceList, node => Assert.Equal(OperationStatus.Found, cluster.Get(node).Status));
        cluster.Run(TimeSpan.FromSeconds(1.5));
        Assert.All(cluster.PreferenceList, node => Assert.Equal(OperationStatus.NotFound, cluster.Get(node).Status));

        Assert.Equal(OperationStatus.Created, Create(cluster, cluster.PreferenceList[2], "3", seconds: 0).Status);
        cluster.Run(TimeSpan.FromSeconds(60));
        Assert.Equal("3", Assert.Single(Scenario.ValuesOf(cluster.Get(cluster.PreferenceList[4]).Versions)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void Value_written_on_a_node_with_a_wrong_clock_expires_on_time(int sign)
    {
        using var cluster = Scenario.Start(new StorageNodeOptions());
        var wrong = cluster.PreferenceList[0];
        wrong.WallClock.Skew += Years * sign;
        cluster.Run(TimeSpan.FromSeconds(3));

        Assert.Equal(OperationStatus.Created, Create(cluster, wrong, "1", seconds: 10).Status);
        cluster.Run(TimeSpan.FromSeconds(8));
        Assert.All(cluster.PreferenceList, node => Assert.Equal(OperationStatus.Found, cluster.Get(node).Status));
        cluster.Run(TimeSpan.FromSeconds(3));
        Assert.All(cluster.PreferenceList, node => Assert.Equal(OperationStatus.NotFound, cluster.Get(node).Status));
    }

    [Fact]
    public void Read_with_a_TTL_extends_the_expiry_without_changing_the_ETag()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions());
        cluster.Run(TimeSpan.FromSeconds(2));
        var created = Create(cluster, cluster.PreferenceList[0], "1", seconds: 10);
        cluster.Run(TimeSpan.FromSeconds(6));

        var renewed = cluster.Execute(
            cluster.PreferenceList[4],
            new ReadKey(Scenario.SomeKey, null) { ExtendExpiryToMs = ExpiryAfter(cluster.PreferenceList[4], 10) });
        Assert.Equal((OperationStatus.Found, RecordTag.Of(created.Versions)), (renewed.Status, RecordTag.Of(renewed.Versions)));
        cluster.Run(TimeSpan.FromSeconds(7));
        Assert.Equal(OperationStatus.Found, cluster.Get(cluster.PreferenceList[1]).Status);

        cluster.Run(TimeSpan.FromSeconds(5));
        var late = cluster.Execute(
            cluster.PreferenceList[2],
            new ReadKey(Scenario.SomeKey, null) { ExtendExpiryToMs = ExpiryAfter(cluster.PreferenceList[2], 10) });
        Assert.Equal(OperationStatus.NotFound, late.Status);
        Assert.Equal(OperationStatus.NotFound, cluster.Get(cluster.PreferenceList[0]).Status);
    }

    [Fact]
    public void Write_can_keep_the_expiry_of_the_value_it_replaces()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions());
        cluster.Run(TimeSpan.FromSeconds(2));
        var created = Create(cluster, cluster.PreferenceList[0], "1", seconds: 10);

        var unconditional = WriteKey.Put(Scenario.SomeKey, null, "2"u8.ToArray(), created.CausalContext) with
        {
            KeepsExpiry = true,
            Expected = Condition.AnyValue,
        };
        var written = cluster.Execute(cluster.PreferenceList[3], unconditional);
        Assert.Equal((OperationStatus.Written, created.Versions.ExpiresAtMs), (written.Status, written.Versions.ExpiresAtMs));
        var linearizable = cluster.Execute(
            cluster.PreferenceList[2],
            WriteKey.Linearizable(Scenario.SomeKey, null, "3"u8.ToArray(), Condition.AnyValue) with { KeepsExpiry = true });
        Assert.Equal((OperationStatus.Written, created.Versions.ExpiresAtMs), (linearizable.Status, linearizable.Versions.ExpiresAtMs));

        cluster.Run(TimeSpan.FromSeconds(11));
        Assert.Equal(
            OperationStatus.NotFound,
            cluster.Execute(cluster.PreferenceList[3], unconditional with { Seen = linearizable.CausalContext }).Status);
    }

    [Fact]
    public void Strong_read_replaces_an_expired_value_with_a_tombstone()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions());
        cluster.Run(TimeSpan.FromSeconds(2));
        var create = WriteKey.Linearizable(Scenario.SomeKey, null, "1"u8.ToArray(), Condition.NoValue) with
        {
            ExpiresAtMs = ExpiryAfter(cluster.PreferenceList[0], 5),
        };
        Assert.Equal(OperationStatus.Created, cluster.Execute(cluster.PreferenceList[0], create).Status);
        cluster.Run(TimeSpan.FromSeconds(6));
        Assert.Equal(3, cluster.PreferenceList.Count(node => Scenario.StoredAt(node).IsLive));

        Assert.Equal(
            OperationStatus.NotFound,
            cluster.Execute(cluster.PreferenceList[1], new ReadKey(Scenario.SomeKey, null) { IsLinearizable = true }).Status);
        Assert.True(cluster.PreferenceList.Count(node => Scenario.StoredAt(node).IsTombstone) >= 2);
        Assert.Equal(OperationStatus.Created, cluster.Execute(cluster.PreferenceList[2], create with { ExpiresAtMs = 0 }).Status);
    }

    [Fact]
    public void Expired_values_are_removed_from_all_disks_after_the_grace_period()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions { TombstoneGraceMs = 5_000 });
        cluster.Run(TimeSpan.FromSeconds(2));
        Create(cluster, cluster.PreferenceList[0], "1", seconds: 10);

        cluster.Run(TimeSpan.FromSeconds(12));
        Assert.Equal(3, cluster.PreferenceList.Count(node => !Scenario.StoredAt(node).IsEmpty));
        cluster.RunUntil(() => cluster.PreferenceList.All(node => Scenario.StoredAt(node).IsEmpty), "the value is removed");
    }

    [Fact]
    public void Stale_replica_does_not_resurrect_an_old_value_after_the_new_value_expires()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions { TombstoneGraceMs = 5_000 });
        cluster.Run(TimeSpan.FromSeconds(2));
        var created = Create(cluster, cluster.PreferenceList[0], "old", seconds: 0);
        cluster.PreferenceList[2].Crash();
        var replaced = cluster.Execute(
            cluster.PreferenceList[0],
            WriteKey.Put(
                Scenario.SomeKey, null, "new"u8.ToArray(), created.CausalContext) with
            { ExpiresAtMs = ExpiryAfter(cluster.PreferenceList[0], 5) });
        Assert.Equal(OperationStatus.Written, replaced.Status);
        cluster.Run(TimeSpan.FromSeconds(60));

        cluster.PreferenceList[2].Start();
        cluster.RunUntil(() => cluster.PreferenceList.All(node => Scenario.StoredAt(node).IsEmpty), "the value is removed");
        Assert.All(cluster.PreferenceList, node => Assert.Equal(OperationStatus.NotFound, cluster.Get(node, quorum: 1).Status));
    }

    [Fact]
    public void Stream_reports_the_expiry_of_each_sibling()
    {
        using var cluster = Scenario.Start(new StorageNodeOptions());
        cluster.Run(TimeSpan.FromSeconds(2));
        var emitted = new List<ChangeKind>();
        using var cancellation = new CancellationTokenSource();
        Task? reading = null;
        cluster.Invoke(cluster.PreferenceList[4], node =>
        {
            reading = ReadAsync(node.Engine!.Watches.ReadChangesAsync(null, null, cancellation.Token));
            return Task.FromResult(true);
        });
        cluster.Run(TimeSpan.FromSeconds(2));

        foreach (var seconds in (int[])[20, 60])
        {
            var put = WriteKey.Put(Scenario.SomeKey, null, Encoding.UTF8.GetBytes($"{seconds}"), VersionVector.Empty) with
            {
                ExpiresAtMs = ExpiryAfter(cluster.PreferenceList[0], seconds),
            };
            Assert.Equal(OperationStatus.Written, cluster.Execute(cluster.PreferenceList[0], put).Status);
            cluster.Run(TimeSpan.FromSeconds(2));
        }

        cluster.Run(TimeSpan.FromSeconds(30));
        Assert.Equal([ChangeKind.Created, ChangeKind.Updated, ChangeKind.Updated], emitted);
        cluster.Run(TimeSpan.FromSeconds(40));
        Assert.Equal([ChangeKind.Created, ChangeKind.Updated, ChangeKind.Updated, ChangeKind.Expired], emitted);
        Assert.False(reading!.IsCompleted);

        async Task ReadAsync(IAsyncEnumerable<ChangeBatch> stream)
        {
            await foreach (var batch in stream)
            {
                emitted.AddRange(batch.Changes.Select(change => change.Kind));
            }
        }
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Write_preserves_a_TTL_extension_that_its_coordinator_missed()
    {
        // Disable background tasks, so that no repair updates the coordinator before the write.
        await using var cluster = await LinkedCluster.StartAsync(options: LinkedCluster.Strict with { MaxBackgroundTasks = 0 });
        var create = WriteKey.Create(LinkedCluster.SomeKey, 3, "1"u8.ToArray());
        var (created, laterMs) = await ExpireOnFirstReplicaOnlyAsync(cluster, create);

        var put = WriteKey.Put(LinkedCluster.SomeKey, null, "2"u8.ToArray(), created.CausalContext) with
        {
            KeepsExpiry = true,
            Expected = Condition.AnyValue,
        };
        var forwarded = await cluster.CreateForwardRequestAsync(cluster.Walk[0], put, 1);
        var response = await cluster[cluster.Walk[0]].HandleAsync(
            forwarded, Deadline.After(TestTimeout.Max, TimeProvider.System), CancellationToken.None);
        var written = (OperationResult)Assert.IsType<OperationCoordinated>(response).Result;

        Assert.Equal((OperationStatus.Written, laterMs), (written.Status, written.Versions.ExpiresAtMs));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Create_fails_on_a_renewed_key_even_if_the_proposers_own_copy_has_expired()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var create = WriteKey.Linearizable(LinkedCluster.SomeKey, 3, "1"u8.ToArray(), Condition.NoValue);
        await ExpireOnFirstReplicaOnlyAsync(cluster, create);

        Assert.Equal(OperationStatus.ConditionFailed, (await ExecuteAsync(cluster, create with { Value = "2"u8.ToArray() })).Status);
    }

    /// <summary>Creates a value that has expired on the first replica, but whose expiry was extended on the other two.</summary>
    private static async Task<(OperationResult Created, long LaterMs)> ExpireOnFirstReplicaOnlyAsync(LinkedCluster cluster, WriteKey create)
    {
        var at = cluster[cluster.Walk[0]];
        await Poll.UntilAsync(() => at.ClusterTimeMs is not null, () => "The node has not learned the cluster time.");
        var expiresAtMs = at.ClusterTimeMs!.Value + 500;
        var created = await ExecuteAsync(cluster, create with { ExpiresAtMs = expiresAtMs });
        Assert.Equal(OperationStatus.Created, created.Status);
        await Poll.UntilAsync(
            () => at.ClusterTimeMs > expiresAtMs,
            () => $"The cluster time has not passed the expiry. It is {at.ClusterTimeMs} of {expiresAtMs}.");
        foreach (var other in cluster.Walk.Skip(1).Take(2))
        {
            await cluster.Stores[other].ChangeAsync(
                LinkedCluster.SomeKey,
                record => record! with { Versions = record.Versions.ExtendExpiry(expiresAtMs + 3_600_000) },
                CancellationToken.None);
        }

        return (created, expiresAtMs + 3_600_000);
    }

    private static Task<OperationResult> ExecuteAsync(LinkedCluster cluster, WriteKey write) =>
        cluster[cluster.Walk[0]].Keys.ExecuteAsync(write, Deadline.After(TestTimeout.Max, TimeProvider.System), CancellationToken.None);

    private static OperationResult Create(Scenario cluster, SimulatedNode at, string value, int seconds) =>
        cluster.Execute(at, WriteKey.Create(Scenario.SomeKey, null, Encoding.UTF8.GetBytes(value)) with
        {
            ExpiresAtMs = seconds == 0 ? 0 : ExpiryAfter(at, seconds),
        });

    private static long ExpiryAfter(SimulatedNode node, int seconds) => node.Engine!.ClusterTimeMs!.Value + (seconds * 1_000);
}
