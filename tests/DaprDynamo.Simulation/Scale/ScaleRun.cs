using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;

namespace DaprDynamo.Simulation.Scale;

/// <summary>
/// Measures how the costs of one cluster depend on its size. The nodes run the real engine with its default settings, and start from a
/// formed ring. Messages take 0.1 to 2 ms, and computing takes no simulated time. Only the CPU time varies between runs.
/// </summary>
internal sealed class ScaleRun(int nodeCount, int partitionCount) : IDisposable
{
    /// <summary>The default of <c>Dynamo:Partitions</c>.</summary>
    internal const int DefaultPartitions = 256;

    private const int KeyCount = 100;

    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan WatchTime = TimeSpan.FromSeconds(0.2);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly Scenario _scenario = Scenario.CreateLarge(nodeCount, partitionCount);

    private SimulatedCluster Cluster => _scenario.Cluster;

    private SimulatedNode FirstNode => Cluster.Nodes[0];

    /// <summary>Runs the measurements in turn, and yields each figure as soon as it is known. Call it once.</summary>
    /// <exception cref="InvalidOperationException">A request failed, or a node logged an error.</exception>
    /// <exception cref="TimeoutException">The cluster did not start, grow, or detect a failure.</exception>
    internal IEnumerable<ScaleFigure> Measure()
    {
        Func<IReadOnlyList<ScaleFigure>>[] steps =
            [DescribeRing, MeasureStart, MeasureIdle, MeasureList, MeasureWatch, MeasureJoin, MeasureFailureDetection];
        return steps.SelectMany(step => step());
    }

    public void Dispose() => _scenario.Dispose();

    private static void Require(bool condition, string failure)
    {
        if (!condition)
        {
            throw new InvalidOperationException(failure);
        }
    }

    private static bool IsReady(SimulatedNode node) => node.Engine is { NotReadyReason: null };

    private IReadOnlyList<ScaleFigure> DescribeRing()
    {
        var defaults = Cluster.Settings with { Space = new PartitionSpace(DefaultPartitions) };
        var members = Cluster.InitialView.Members.Values.Select(member => (member.NodeId, member.Address, member.Zone));
        var defaultView = new ClusterView(defaults, InitialRing.Of(defaults, members));
        return
        [
            new("Nodes", nodeCount),
            new("Partitions", partitionCount),
            new("Data on the fullest node, times the mean", Cluster.InitialView.ReadPlacement.Balance.ReplicasMaxToMean),
            new($"The same with {DefaultPartitions} partitions", defaultView.ReadPlacement.Balance.ReplicasMaxToMean),
        ];
    }

    private IReadOnlyList<ScaleFigure> MeasureStart()
    {
        using var traffic = new TrafficMeter(Cluster.Network);
        foreach (var node in Cluster.Nodes)
        {
            node.Start();
        }

        _scenario.RunUntil(() => Cluster.Nodes.All(IsReady), "the cluster starts");
        _scenario.RunUntil(() => Cluster.Nodes.All(HasComparedAllPartitions), "all nodes complete a round of anti-entropy");

        // Anti-entropy runs too rarely for the idle measurement, so derive its rate from the first complete round. If nothing differs, an
        // exchange is one request with the roots of the shared partitions, and an empty response.
        var roundSizeBytes =
            traffic.Of<CompareRoots>().LatestRequestSizeBytesByLink.Values.Sum(size => size + TrafficMeter.FrameHeaderSizeBytes);
        var roundSeconds = new StorageNodeOptions().ExchangeIntervalMs / 1000.0;
        return
        [
            new("Links per node, inbound and outbound", 2.0 * traffic.LinkCount / nodeCount),
            new("Idle: anti-entropy bytes per node and second", Math.Round(roundSizeBytes / roundSeconds / nodeCount)),
        ];
    }

    private bool HasComparedAllPartitions(SimulatedNode node) =>
        node.Engine!.Admin.LatestExchanges.Count(exchange => exchange.IsComplete) == nodeCount - 1;

    private IReadOnlyList<ScaleFigure> MeasureIdle()
    {
        using var traffic = new TrafficMeter(Cluster.Network);
        var cpuBefore = Environment.CpuUsage.TotalTime;
        _scenario.Run(IdleTime);
        var cpu = Environment.CpuUsage.TotalTime - cpuBefore;
        var nodeSeconds = nodeCount * IdleTime.TotalSeconds;
        return
        [
            new("Idle: heartbeats per node and second", Math.Round(traffic.Of<Ping>().RequestCount / nodeSeconds)),
            new("Idle: heartbeat bytes per node and second", Math.Round(traffic.Of<Ping>().SizeBytes / nodeSeconds)),
            new("Idle: gossip bytes per node and second", Math.Round(traffic.Of<SyncMembers>().SizeBytes / nodeSeconds)),
            new("Idle: CPU ms per node and second, with the simulator's own", cpu.TotalMilliseconds / nodeSeconds),
        ];
    }

    private IReadOnlyList<ScaleFigure> MeasureList()
    {
        CreateKeys("listed/");
        using var traffic = new TrafficMeter(Cluster.Network);
        var page = _scenario.Invoke(FirstNode, node => node.Engine!.Keys.ListKeysAsync(
            range: default, KeyCount, ScanEffort.Thorough, Deadline.After(RequestTimeout, node.Clock!), CancellationToken.None));
        Require(page.Keys.Length == KeyCount, $"The list has {page.Keys.Length} of {KeyCount} keys.");
        return
        [
            new("List: other nodes asked for one page", traffic.Of<ListKeys>().LinkCount),
            new($"List: bytes for a page of {KeyCount} keys", traffic.Of<ListKeys>().SizeBytes),
        ];
    }

    private IReadOnlyList<ScaleFigure> MeasureWatch()
    {
        using var traffic = new TrafficMeter(Cluster.Network);
        var stream = FirstNode.Engine!.Watches.ReadChangesAsync(Key.FromText("watched/"), from: null, CancellationToken.None)
            .GetAsyncEnumerator();
        var isOpen = _scenario.Invoke(FirstNode, _ => stream.MoveNextAsync().AsTask());
        Require(isOpen && !stream.Current.IsGap, "The watch did not start.");
        var eventIdLength = stream.Current.ResumePosition!.ToString().Length;
        _scenario.Run(WatchTime);

        var polls = traffic.Of<ReadChanges>();
        var sizeBytesBefore = polls.SizeBytes;
        CreateKeys("unwatched/");
        _scenario.Run(WatchTime);
        _scenario.Invoke(FirstNode, async _ =>
        {
            await stream.DisposeAsync();
            return true;
        });
        return
        [
            new("Watch: other nodes polled", polls.LinkCount),
            new("Watch: bytes per write of a key that is not watched", Math.Round((double)(polls.SizeBytes - sizeBytesBefore) / KeyCount)),
            new("Watch: characters in an event ID", eventIdLength),
        ];
    }

    private IReadOnlyList<ScaleFigure> MeasureJoin()
    {
        using var traffic = new TrafficMeter(Cluster.Network);
        var startedAt = _scenario.Now;
        var newcomer = _scenario.Join();
        _scenario.RunUntil(() => IsReady(newcomer) && Cluster.IsRingStable, "the new node joins");
        var gossip = traffic.Of<SyncMembers>();
        return
        [
            new("Join: seconds until all nodes agree, with almost no data to copy", (_scenario.Now - startedAt).TotalSeconds),
            new("Join: gossip requests per node", Math.Round((double)gossip.RequestCount / nodeCount)),
            new("Join: gossip bytes per node", Math.Round((double)gossip.SizeBytes / nodeCount)),
        ];
    }

    private IReadOnlyList<ScaleFigure> MeasureFailureDetection()
    {
        var crashed = Cluster.Nodes[1];
        var unresponsive = Cluster.Nodes[2];
        var survivors = Cluster.Nodes.Except([crashed, unresponsive]).ToList();
        var failedAt = _scenario.Now;
        crashed.Crash();
        Cluster.Network.Conditions.Isolate(new HashSet<string>(StringComparer.Ordinal) { unresponsive.NodeId });

        // A crash is detected first, because its host refuses connections, so the two waits can follow each other.
        return
        [
            new("Death: seconds until all suspect a crashed process", MeasureSecondsUntilSuspected(crashed)),
            new("Death: seconds until all suspect an unresponsive host", MeasureSecondsUntilSuspected(unresponsive)),
        ];

        double MeasureSecondsUntilSuspected(SimulatedNode dead)
        {
            _scenario.RunUntil(() => survivors.TrueForAll(node => node.Engine!.Admin.IsSuspect(dead.NodeId)), $"all suspect {dead.NodeId}");
            return (_scenario.Now - failedAt).TotalSeconds;
        }
    }

    private void CreateKeys(string prefix)
    {
        var results = _scenario.ExecuteAll(Enumerable.Range(0, KeyCount).Select(number =>
            (FirstNode, (KeyOperation)WriteKey.Create(Key.FromText($"{prefix}{number:000}"), quorum: null, "1"u8.ToArray()))));
        Require(results.All(result => result.HasWritten), "A write failed.");
    }
}
