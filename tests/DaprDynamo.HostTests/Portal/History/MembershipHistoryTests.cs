using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Core.Membership;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.Portal.Components.Pages.Events;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.HostTests.Portal.History;

/// <summary>Changes a simulated cluster at random, and compares the portal's timeline with what the operator has done.</summary>
public sealed class MembershipHistoryTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Each_change_is_shown_once_with_its_outcome_live_and_from_history(int run)
    {
        var (reports, outcomes) = Operator.Run(new Random((100 * TestSeed.Value) + run));
        using var folder = new TempFolder();

        var live = new EventLog();
        reports.ForEach(report => live.Add(report.NodeId, report.Step));
        AssertShows(outcomes, live.Current);

        // A portal that restarts reads some of the nodes' events again.
        await RecordAsync(folder, reports.Take(reports.Count * 2 / 3));
        var stored = await RecordAsync(folder, reports.Skip(reports.Count / 3));
        AssertShows(outcomes, stored);
        AssertShows(outcomes, await RecordAsync(folder, []));

        // The slider shows the events up to a time. Only the latest change may then be unfinished.
        foreach (var at in stored.Select(each => each.Payload.At))
        {
            var past = stored.Where(each => each.Payload.At <= at).ToList();
            var finished = EventTimeline.Of(past, []).OrderBy(entry => entry.StartedAt).SkipLast(1).ToList();
            Assert.All(finished.Zip(outcomes), pair => Assert.StartsWith(pair.Second, pair.First.Message, StringComparison.Ordinal));
        }
    }

    private static void AssertShows(List<string> outcomes, IReadOnlyList<ClusterEvent> events)
    {
        var timeline = EventTimeline.Of(events, []).OrderBy(entry => entry.StartedAt).ToList();
        Assert.Equal(outcomes, timeline.Select(entry => entry.Message.Split([" in ", " after ", "."], StringSplitOptions.None)[0]));
        Assert.All(timeline, entry => Assert.Equal(IncidentState.Ended, entry.State));
    }

    /// <summary>Runs a portal that receives some reports, and returns all events in its history.</summary>
    private static async Task<IReadOnlyList<ClusterEvent>> RecordAsync(TempFolder folder, IEnumerable<Report> reports)
    {
        var stores = new LiveStores(new LiveCluster(), new TraceLog(), new EventLog(), new ActivityLog());
        var options = new PortalOptions { DataDirectory = folder.Path };
        using var history = new PortalHistory(stores, options, TimeProvider.System, NullLogger<PortalHistory>.Instance);
        reports.ToList().ForEach(report => stores.Events.Add(report.NodeId, report.Step));
        await history.SaveAsync(PortalSnapshot.Empty, isFinal: true);
        return await history.ReadEventsAsync(DateTimeOffset.MinValue, DateTimeOffset.MaxValue, CancellationToken.None);
    }

    private sealed record Report(string NodeId, MembershipChangeEvent Step);

    /// <summary>Takes random actions. It polls the nodes only now and then, so that whole changes pass unobserved.</summary>
    private sealed class Operator(Scenario scenario, Random random)
    {
        private static readonly StorageNodeOptions Engine =
            new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

        // A restarted node has a new engine, and so reports all steps that it knows again.
        private readonly Dictionary<StorageNode, ChangeEventSource> _sources = [];
        private readonly List<Report> _reports = [];
        private readonly List<string> _outcomes = [];

        private IReadOnlyList<SimulatedNode> Nodes => scenario.Cluster.Nodes;

        internal static (List<Report> Reports, List<string> Outcomes) Run(Random random)
        {
            using var scenario = Scenario.Start(Engine, nodes: 5);
            var self = new Operator(scenario, random);
            self.TakeActions();
            return (self._reports, self._outcomes);
        }

        private void TakeActions()
        {
            Action[] actions = [Join, Join, CancelJoin, Leave, CancelLeave, CancelLeave, Remove, Restart, Restart, Restart];
            random.Shuffle(actions);
            foreach (var action in actions)
            {
                action();
                scenario.RunUntil(() => scenario.Cluster.IsRingStable, "the ring is stable");
                scenario.Run(TimeSpan.FromSeconds(2));
                PollNodes(probability: 0.3);
            }

            PollNodes(probability: 1);
        }

        private void Join()
        {
            var node = scenario.Join();
            scenario.RunUntil(() => node.RecordOf(node) is { State: MemberState.Ready }, "the node has joined");
            PollNodes(probability: 0.3);
            _outcomes.Add($"{node.NodeId} joined");
        }

        private void CancelJoin()
        {
            var release = HoldTransfers();
            var node = scenario.Join();
            scenario.RunUntil(() => node.RecordOf(node) is { State: MemberState.Pending }, "the join has started");
            PollNodes(probability: 0.3);
            Depart(node);
            release();
            _outcomes.Add($"The join of {node.NodeId} was cancelled");
        }

        private void Leave()
        {
            var node = PickNode();
            Depart(node);
            _outcomes.Add($"{node.NodeId} left");
        }

        private void CancelLeave()
        {
            var release = HoldTransfers();
            var node = PickNode();
            scenario.Leave(node);
            scenario.RunUntil(() => node.RecordOf(node) is { State: MemberState.Leaving }, "the leave has started");
            PollNodes(probability: 0.5);
            Assert.False(scenario.Invoke(node, leaver => leaver.Engine!.Admin.CancelLeaveAsync()).IsDenied);
            release();
            _outcomes.Add($"The leave of {node.NodeId} was cancelled");
        }

        private void Remove()
        {
            var node = PickNode();
            scenario.Destroy(node);
            scenario.Run(TimeSpan.FromSeconds(4));
            Assert.IsType<RingChangeStarted>(scenario.Remove(PickNode(), node.NodeId));
            PollNodes(probability: 0.3);
            scenario.RunUntil(() => Nodes.All(each => each.RecordOf(node) is { State: MemberState.Left }), "the removal is complete");
            _outcomes.Add($"{node.NodeId} was removed");
        }

        private void Restart()
        {
            var node = PickNode();
            node.Crash();
            node.Start();
            scenario.RunUntil(() => node.Engine is { NotReadyReason: null }, "the node is ready");
        }

        private void Depart(SimulatedNode node)
        {
            scenario.Leave(node);
            scenario.RunUntil(() => node.Engine!.Admin.HasLeftCluster, "the node has left");
            scenario.Destroy(node);
        }

        private SimulatedNode PickNode() => Nodes[random.Next(Nodes.Count)];

        private Action HoldTransfers() => scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords);

        private void PollNodes(double probability)
        {
            foreach (var node in Nodes.Where(node => node.IsUp && random.NextDouble() < probability))
            {
                var engine = node.Engine!;
                _sources.TryAdd(engine, new());
                var steps = engine.Membership.Current.Members.Values
                    .SelectMany(member => _sources[engine].TakeNew(engine.ClusterId, member, node.Clock!.GetUtcNow()));
                _reports.AddRange(steps.Select(step => new Report(node.NodeId, step)));
            }
        }
    }
}
