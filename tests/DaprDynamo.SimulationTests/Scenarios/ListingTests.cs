using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A listing returns exactly the keys that reads find, even while nodes are down, stale, joining or leaving.</summary>
public class ListingTests
{
    /// <summary>Engine options that effectively disable anti-entropy, so that only read repair makes replicas converge.</summary>
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        ExchangeIntervalMs = 3_600_000,
        SloppyQuorum = false,
    };

    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(60);

    [Fact]
    public void Every_node_lists_all_keys_while_one_of_five_nodes_is_down()
    {
        using var scenario = Scenario.Start(Engine);
        ManyKeys.WriteAll(scenario, Keys);
        scenario.PreferenceList[0].Crash();
        Assert.All(scenario.Cluster.Nodes.Where(node => node.IsUp), node => Assert.Equal(InOrder(Keys), ListAll(scenario, node, limit: 7)));
    }

    [Fact]
    public void Listing_includes_keys_written_while_a_replica_was_down()
    {
        using var scenario = Scenario.Start(Engine);
        var away = scenario.PreferenceList[0];
        away.Crash();
        WriteAll(scenario, away);
        away.Start();
        scenario.RunUntil(() => away.Engine is { NotServingReason: null }, "it serves again");

        Assert.All(scenario.Cluster.Nodes, node => Assert.Equal(InOrder(Keys), ListAll(scenario, node, limit: 25)));
    }

    [Fact]
    public void Deleted_keys_that_a_replica_still_holds_are_not_listed()
    {
        using var scenario = Scenario.Start(Engine);
        ManyKeys.WriteAll(scenario, Keys);
        var away = scenario.PreferenceList[0];
        away.Crash();
        var deleted = Keys.Where((_, i) => i % 2 == 0).ToList();
        Assert.All(
            deleted, key =>
                Assert.Equal(
                    OperationStatus.Deleted, scenario.Execute(scenario.PreferenceList[1], WriteKey.Delete(key, null, null)).Status));
        away.Start();
        scenario.RunUntil(() => away.Engine is { NotServingReason: null }, "it serves again");
        Assert.Contains(deleted, key => StoredPages.RecordOf(away.Disk.DurableStore, key)?.Versions.IsLive == true);

        Assert.Equal(InOrder(Keys.Except(deleted)), ListAll(scenario, away, limit: 10));
        Assert.Equal(InOrder(Keys.Except(deleted)), ListAll(scenario, scenario.PreferenceList[1], limit: 10));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Range_is_listed_in_order_although_the_replicas_pages_end_at_different_keys(bool isReversed)
    {
        using var scenario = Scenario.Start(Engine);
        var away = scenario.PreferenceList[0];
        away.Crash();
        WriteAll(scenario, away);
        away.Start();
        scenario.RunUntil(() => away.Engine is { NotServingReason: null }, "it serves again");
        var sorted = InOrder(Keys).ToList();
        var range = new ScanRange { Start = sorted[5], End = sorted[50], IsReversed = isReversed };

        var expected = isReversed ? sorted[5..50].AsEnumerable().Reverse() : sorted[5..50];
        Assert.All(scenario.Cluster.Nodes, node => Assert.Equal(expected, ListAll(scenario, node, limit: 4, range)));
    }

    [Fact]
    public void Member_that_has_just_frozen_delays_a_page_and_its_values_by_one_hedge()
    {
        var engine = Engine with { HeartbeatIntervalMs = 1_000, HeartbeatTimeoutMs = 2_000, MinHedgeDelayMs = 200, MaxHedgeDelayMs = 200 };
        for (var frozen = 1; frozen < 5; frozen++)
        {
            using var scenario = Scenario.Start(engine);
            ManyKeys.WriteAll(scenario, Keys);
            scenario.Cluster.Nodes[frozen].Process!.Pause();
            var (at, start) = (scenario.Cluster.Nodes[0], scenario.Now);

            var keys = ListAll(scenario, at, limit: 100);
            var reads = scenario.Invoke(at, node => node.Engine!.Keys.ReadListedAsync(
                keys, default, long.MaxValue, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), CancellationToken.None));

            Assert.Equal(Keys.Count, reads.Count(read => read.Status == OperationStatus.Found));
            Assert.InRange((scenario.Now - start).TotalMilliseconds, 0, 300);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Strong_page_stops_asking_a_frozen_member_after_its_first_batch_of_values(int frozen)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { ExchangeIntervalMs = Engine.ExchangeIntervalMs }, 3);
        ManyKeys.WriteAll(scenario, Keys);
        scenario.Cluster.Nodes[frozen].Process!.Pause();
        var at = scenario.Cluster.Nodes[0];
        var keys = ListAll(scenario, at, limit: 100);
        var batchesThatWaited = 0;

        for (var batch = 0; batch < 8; batch++)
        {
            var start = scenario.Now;
            var reads = scenario.Invoke(at, node => node.Engine!.Keys.ReadListedAsync(
                keys, new(Quorum: null, IsStrong: true), long.MaxValue, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), default));
            Assert.Equal(Keys.Count, reads.Count(read => read.Status == OperationStatus.Found));
            batchesThatWaited += batch > 0 && scenario.Now - start >= FailureDetector.PollInterval ? 1 : 0;
        }

        Assert.Equal(0, batchesThatWaited);
    }

    [Fact]
    public void Reads_that_a_listing_starts_at_its_deadline_make_no_healthy_member_suspect()
    {
        using var scenario = Scenario.Start(Engine);
        ManyKeys.WriteAll(scenario, Keys);
        var at = scenario.Cluster.Nodes[0];

        var suspectIds = scenario.Invoke(at, static async node =>
        {
            var deadline = Deadline.After(TimeSpan.FromMicroseconds(1), node.Clock!);
            await Task.WhenAll(Keys.Select(key => node.Engine!.Keys.ReadListedAsync([key], default, long.MaxValue, deadline, default)));
            return node.Engine!.Membership.Current.MemberIds.Where(node.Engine.Admin.IsSuspect).ToList();
        });

        Assert.Empty(suspectIds);
    }

    [Fact]
    public void Listing_reports_partitions_without_a_read_quorum_as_uncertain()
    {
        using var scenario = Scenario.Start(Engine);
        ManyKeys.WriteAll(scenario, Keys);
        scenario.PreferenceList[0].Crash();
        scenario.PreferenceList[1].Crash();
        var partition = scenario.Cluster.Settings.Space.PartitionOf(Scenario.SomeKey);

        var page = List(scenario, scenario.PreferenceList[2], default, 60, ScanEffort.Thorough);
        Assert.Contains(partition, page.PartitionsBelowReadQuorum);
        Assert.DoesNotContain(partition, page.MissingPartitions);

        // A listing with the lowest effort (quick), which is meant for browsing, must also return all keys.
        Assert.Equal(
            InOrder(Keys), List(scenario, scenario.PreferenceList[2], default, 60, ScanEffort.Quick).Keys.Select(listed => listed.Key));
    }

    [Fact]
    public void Listings_are_complete_while_nodes_join_and_leave()
    {
        using var scenario = Scenario.Start(Engine with { MaxTransfers = 1, TransferPageSizeBytes = 1 });
        ManyKeys.WriteAll(scenario, Keys);
        var watched = scenario.Cluster.Nodes[1];

        var newcomer = scenario.Join();
        var listsOfJoin = ListWhileChanging(scenario, () => newcomer.IsUp && scenario.Cluster.IsRingStable, watched, newcomer);
        scenario.Leave(scenario.Cluster.Nodes[0]);
        var leaver = scenario.Cluster.Nodes[0];
        var listsOfLeave = ListWhileChanging(scenario, () => leaver.Engine!.Admin.HasLeftCluster, watched, newcomer);

        Assert.True(listsOfJoin > 3 && listsOfLeave > 3, $"{listsOfJoin} lists while one joined, {listsOfLeave} while one left");
    }

    private static int ListWhileChanging(Scenario scenario, Func<bool> isDone, params SimulatedNode[] nodes)
    {
        for (var lists = 0; ; lists++)
        {
            if (isDone())
            {
                return lists;
            }

            if (nodes[lists % nodes.Length] is { Engine.NotServingReason: null } at)
            {
                Assert.Equal(InOrder(Keys), ListAll(scenario, at, limit: 9));
            }
            else
            {
                scenario.Run(TimeSpan.FromMilliseconds(10));
            }
        }
    }

    private static IEnumerable<Key> InOrder(IEnumerable<Key> keys) => keys.Order();

    private static List<Key> ListAll(Scenario scenario, SimulatedNode at, int limit, ScanRange range = default)
    {
        var all = new List<Key>();
        Key? after = null;
        do
        {
            var page = List(scenario, at, range.ContinueAfter(after), limit, ScanEffort.Thorough);
            Assert.Empty(page.PartitionsBelowReadQuorum);
            Assert.InRange(page.Keys.Length, 0, limit);
            all.AddRange(page.Keys.Select(listed => listed.Key));
            after = page.ContinueAfter;
        }
        while (after is not null);
        return all;
    }

    private static KeyPage List(Scenario scenario, SimulatedNode at, ScanRange range, int limit, ScanEffort effort) => scenario.Invoke(
        at,
        node =>
            node.Engine!.Keys.ListKeysAsync(
                range, limit, effort, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), CancellationToken.None));

    private static void WriteAll(Scenario scenario, SimulatedNode without)
    {
        var at = scenario.Cluster.Nodes.First(node => node != without);
        Assert.All(
            Keys, key => Assert.Equal(OperationStatus.Created, scenario.Execute(at, WriteKey.Create(key, null, "1"u8.ToArray())).Status));
    }
}
