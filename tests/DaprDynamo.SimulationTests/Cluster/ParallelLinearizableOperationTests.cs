using System.Globalization;
using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>
/// Runs linearizable operations on real threads, to find race conditions that the single-threaded simulator cannot produce.
/// </summary>
public class ParallelLinearizableOperationTests
{
    private const int Clients = 32;

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Concurrent_overwrites_with_quorum_N_all_succeed()
    {
        await using var cluster = await LinkedCluster.StartAsync(nodes: 3);
        var statuses = await RunClientsAsync(async client =>
        {
            var statuses = new List<OperationStatus>();
            for (var i = 0; i < 200; i++)
            {
                statuses.Add((await WriteLinearizableAsync(cluster, cluster.Walk[0], client, Condition.None, quorum: 3)).Status);
            }

            return statuses;
        });

        Assert.Equal([OperationStatus.Written], statuses.SelectMany(each => each).Distinct());
    }

    [Fact]
    public async Task Compare_and_swap_counter_loses_no_increment_across_nodes()
    {
        await using var cluster = await LinkedCluster.StartAsync(nodes: 3);
        await WriteLinearizableAsync(cluster, cluster.Walk[0], 0, Condition.NoValue);
        var increments = await RunClientsAsync(async client =>
        {
            var done = 0;
            for (var i = 0; i < 100; i++)
            {
                var at = cluster.Walk[(client + i) % 3];
                var read = await ExecuteAsync(cluster, at, new ReadKey(LinkedCluster.SomeKey, null) { IsLinearizable = true });
                var next = Condition.None with { IfMatchTags = [RecordTag.Of(read.Versions)!.Value] };
                var written = await WriteLinearizableAsync(
                    cluster, at, int.Parse(Assert.Single(LinkedCluster.ValuesOf(read)), CultureInfo.InvariantCulture) + 1, next);
                Assert.Contains(written.Status, new[] { OperationStatus.Written, OperationStatus.ConditionFailed });
                done += written.Status == OperationStatus.Written ? 1 : 0;
            }

            return done;
        });

        var counter = await ExecuteAsync(cluster, cluster.Walk[1], new ReadKey(LinkedCluster.SomeKey, null) { IsLinearizable = true });
        Assert.Equal([$"{increments.Sum()}"], LinkedCluster.ValuesOf(counter));
    }

    private static Task<T[]> RunClientsAsync<T>(Func<int, Task<T>> run) =>
        Task.WhenAll(Enumerable.Range(0, Clients).Select(client => Task.Run(() => run(client))));

    private static Task<OperationResult> WriteLinearizableAsync(
        LinkedCluster cluster, string at, int value, Condition expected, int? quorum = null) =>
        ExecuteAsync(cluster, at, WriteKey.Linearizable(LinkedCluster.SomeKey, quorum, Encoding.UTF8.GetBytes($"{value}"), expected));

    private static Task<OperationResult> ExecuteAsync(LinkedCluster cluster, string at, KeyOperation operation) =>
        cluster[at].Keys.ExecuteAsync(operation, Deadline.After(TestTimeout.Max, TimeProvider.System), CancellationToken.None);
}
