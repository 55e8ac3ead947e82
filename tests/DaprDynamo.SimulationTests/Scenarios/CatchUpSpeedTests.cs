using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scale;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Three nodes have no fallbacks, so only anti-entropy brings a node the writes that it has missed.</summary>
public sealed class CatchUpSpeedTests : IDisposable
{
    private static readonly StorageNodeOptions Engine = new() { ExchangeIntervalMs = 3_600_000, TransferPageSizeBytes = 4_000 };
    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(2_000);

    private readonly Scenario _sim = Scenario.Start(Engine, nodes: 3);

    private SimulatedNode Writer => _sim.Cluster.Nodes[0];

    private SimulatedNode Absent => _sim.Cluster.Nodes[2];

    public void Dispose() => _sim.Dispose();

    [Fact]
    public void Node_that_missed_most_writes_catches_up_at_the_speed_of_a_join()
    {
        var deleted = Keys.Take(100).ToList();
        Put(deleted);
        Absent.Crash();
        Assert.All(
            _sim.ExecuteAll(deleted.Select(key => (Writer, (KeyOperation)WriteKey.Delete(key, null, null)))),
            result => Assert.Equal(OperationStatus.Deleted, result.Status));
        Put(Keys.Skip(deleted.Count));

        var catchUp = MeasureUntilReady(StartAbsent);

        Assert.All(Keys, key => Assert.Equal(StoredAt(Writer, key), StoredAt(Absent, key)));
        Assert.DoesNotContain(deleted, key => StoredAt(Absent, key).IsLive);
        Assert.Equal(Keys.Count, Absent.Engine!.Admin.Statistics.AntiEntropyRepairs);

        // The fourth node copies only three quarters of the keys.
        var join = MeasureUntilReady(() => _sim.Join());
        Assert.InRange(catchUp.Requests, 1, 3 * join.Requests);
        Assert.InRange(catchUp.Duration, TimeSpan.Zero, 2 * join.Duration);
    }

    [Fact]
    public void Node_that_missed_few_writes_pulls_no_page()
    {
        Put(Keys.Skip(100));
        Absent.Crash();
        Put(Keys.Take(100));
        using var traffic = new TrafficMeter(_sim.Cluster.Network);

        WaitUntilReady(StartAbsent());

        Assert.Equal((0, 100), (traffic.Of<PullRecords>().RequestCount, traffic.Of<ReadReplica>().RequestCount));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void One_exchange_repairs_wide_differences_in_both_directions(bool arePagesRejected)
    {
        var network = _sim.Cluster.Network.Conditions;
        var unblock = network.Block((from, _, request) => from == Absent.NodeId && request is MergeReplica or StoreHint);
        var onlyAtAbsent = _sim.ExecuteAll(Keys.Take(300).Select(key => (Absent, PutOf(key, quorum: 1))));
        Assert.All(onlyAtAbsent, result => Assert.True(result.HasWritten));
        Absent.Crash();
        unblock();
        Put(Keys.Skip(200).Take(400));
        network.Block((_, _, request) => arePagesRejected && request is PullRecords);

        WaitUntilReady(StartAbsent());

        Assert.All(Keys.Take(600), key => Assert.True(StoredAt(Absent, key).IsLive && StoredAt(Absent, key).Equals(StoredAt(Writer, key))));
    }

    [Fact]
    public void Failed_page_slows_down_only_its_own_partition()
    {
        Absent.Crash();
        Put(Keys);
        _sim.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords { Partition: 0 });
        var pulled = new HashSet<int>();
        _sim.Cluster.Network.OnRequestSending = (_, _, request) =>
            pulled.UnionWith(request is PullRecords { Partition: > 0 } pull ? [pull.Partition] : []);

        WaitUntilReady(StartAbsent());

        Assert.Equal(15, pulled.Count);
        Assert.All(Keys, key => Assert.Equal(StoredAt(Writer, key), StoredAt(Absent, key)));
    }

    [Fact]
    public void Incomplete_copies_are_repaired_as_many_at_a_time_as_in_a_join()
    {
        Put(Keys.Take(200));
        Absent.Crash();
        Writer.LoseDisk();
        Writer.Start();
        _sim.RunUntil(() => Writer.Engine?.Admin.GetStatus(Writer.NodeId)?.IncompletePartitionCount == 16, "all copies are incomplete");
        WaitUntilReady(Writer);
        var inFlight = new HashSet<int>();
        var maxInFlight = 0;
        _sim.Cluster.Network.OnRequestSending = (_, _, request) =>
        {
            inFlight.UnionWith(request is PullRecords pull ? [pull.Partition] : []);
            maxInFlight = Math.Max(maxInFlight, inFlight.Count);
        };
        _sim.Cluster.Network.OnResponseSending = (_, request, _) => inFlight.Remove((request as PullRecords)?.Partition ?? -1);

        WaitUntilReady(StartAbsent());

        Assert.All(Enumerable.Range(0, 16), partition => Assert.True(Writer.Engine!.Admin.HasCompleteCopy(partition)));
        Assert.Equal(Engine.MaxTransfers, maxInFlight);
    }

    private static KeyOperation PutOf(Key key, int? quorum = null) => WriteKey.Put(key, quorum, "1"u8.ToArray(), VersionVector.Empty);

    private static DottedVersionVectorSet StoredAt(SimulatedNode node, Key key) =>
        StoredPages.RecordOf(node.Disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty;

    private void Put(IEnumerable<Key> keys)
    {
        foreach (var batch in keys.Chunk(100))
        {
            Assert.All(_sim.ExecuteAll(batch.Select(key => (Writer, PutOf(key)))), result => Assert.True(result.HasWritten));
        }

        _sim.Run(TimeSpan.FromSeconds(10));
    }

    private SimulatedNode StartAbsent()
    {
        Absent.Start();
        return Absent;
    }

    private void WaitUntilReady(SimulatedNode node) => _sim.RunUntil(() => node.Engine is { NotReadyReason: null }, "the node is ready");

    private (long Requests, TimeSpan Duration) MeasureUntilReady(Func<SimulatedNode> start)
    {
        var startedAt = _sim.Now;
        var requests = 0L;
        _sim.Cluster.Network.OnRequestSending = (_, _, request) => requests += request is Ping ? 0 : 1;
        WaitUntilReady(start());
        return (requests, _sim.Now - startedAt);
    }
}
