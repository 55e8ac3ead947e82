using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Scenarios;

/// <summary>
/// A simulated cluster that a test scripts step by step. Only network and disk latencies are random, and simulated time advances only while
/// the test calls a method that waits.
/// </summary>
internal sealed class Scenario : IDisposable
{
    internal static readonly Key SomeKey = Key.FromText("some key");

    private static readonly TimeSpan MaxWaitTime = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(5);

    private readonly SynchronizationContext? _callerSynchronizationContext = SynchronizationContext.Current;
    private readonly RunOptions _options;
    private readonly Simulator _simulator = new(RunTrace.None);
    private readonly History _history = new();
    private readonly ClientTransport _transport;

    private Scenario(RunOptions options)
    {
        var streams = new SeedStreams(options.Seed);
        _options = options;
        Cluster = new SimulatedCluster(_simulator, options, streams);
        _transport = new ClientTransport(_simulator, Cluster, _history, streams.Open("client line"));
    }

    internal SimulatedCluster Cluster { get; }

    internal TimeSpan Now => _simulator.Now;

    /// <summary>The preference list of <see cref="SomeKey"/>: its replicas in ring order, followed by the fallbacks.</summary>
    internal IReadOnlyList<SimulatedNode> PreferenceList => [.. Cluster.View.PreferenceListOf(SomeKey).AllMemberIds.Select(NodeOf)];

    /// <summary>The options for monitors, which check nothing in a run without ring changes.</summary>
    private RunOptions OptionsWithLeaves => _options with { Changes = _options.Changes with { Kinds = [OperatorAction.Leave] } };

    /// <summary>Starts a cluster on a reliable network. The default quorum settings are N = 3, R = 2 and W = 2.</summary>
    internal static Scenario Start(
        StorageNodeOptions engine, int nodes = 5, InjectedBug bug = InjectedBug.None, QuorumSettings? quorum = null,
        Feature feature = Feature.Release9)
    {
        var scenario = new Scenario(OptionsOf(engine, nodes, bug, quorum ?? new QuorumSettings(3, 2, 2)) with { InitialFeature = feature });
        foreach (var node in scenario.Cluster.Nodes)
        {
            node.Start();
        }

        scenario.RunUntil(
            () => scenario.Cluster.AllUp && scenario.Cluster.Nodes.All(node => node.Engine!.NotServingReason is null),
            "the cluster starts");

        // Wait until all nodes have exchanged heartbeats.
        scenario.Run(TimeSpan.FromMilliseconds(3 * (engine.HeartbeatIntervalMs + engine.HeartbeatTimeoutMs)));
        return scenario;
    }

    /// <summary>Creates one machine for each seed list, without starting the machines or bootstrapping a cluster.</summary>
    internal static Scenario CreateWithoutBootstrap(StorageNodeOptions engine, params IReadOnlyList<IDiscovery> seedLists) =>
        new(OptionsOf(engine, seedLists.Count, InjectedBug.None, new QuorumSettings(3, 2, 2)) with { SeedLists = seedLists });

    /// <summary>Creates three machines of a formed ring whose records show another release, without starting them.</summary>
    internal static Scenario CreateStopped(StorageNodeOptions engine, Feature feature) =>
        new(OptionsOf(engine, nodes: 3, InjectedBug.None, new QuorumSettings(3, 2, 2)) with { InitialFeature = feature });

    /// <summary>Creates the machines of a formed ring of any size, without starting them. The number of events is unlimited.</summary>
    internal static Scenario CreateLarge(int nodes, int partitions) => new(
        OptionsOf(new StorageNodeOptions(), nodes, InjectedBug.None, new QuorumSettings(3, 2, 2)) with
        {
            Partitions = partitions,
            MaxEvents = long.MaxValue,
        });

    internal SimulatedNode NodeOf(string nodeId) => Cluster.Nodes.Single(node => node.NodeId == nodeId);

    /// <inheritdoc cref="Simulator.ExpectedErrorText"/>
    internal void ExpectError(string text) => _simulator.ExpectedErrorText = text;

    /// <summary>Advances simulated time.</summary>
    internal void Run(TimeSpan time)
    {
        _simulator.RunFor(time, _options.MaxEvents);
        ThrowIfFailed();
    }

    /// <summary>Advances simulated time until a condition holds.</summary>
    internal void RunUntil(Func<bool> condition, string what)
    {
        // Poll the condition periodically instead of after every simulator event, because most conditions scan all disks.
        var met = false;
        Look();
        _simulator.RunUntil(() => met, MaxWaitTime, _options.MaxEvents);
        ThrowIfFailed();
        if (!met)
        {
            throw new TimeoutException($"Not within {MaxWaitTime.TotalMinutes} simulated minutes: {what}.");
        }

        void Look()
        {
            met = condition();
            if (!met)
            {
                _simulator.Schedule(TimeSpan.FromMilliseconds(20), null, Look);
            }
        }
    }

    internal OperationResult Get(SimulatedNode at, int? quorum = null) => Execute(at, new ReadKey(SomeKey, quorum));

    internal OperationResult Put(SimulatedNode at, string value, VersionVector context, int? quorum = null) =>
        Execute(at, WriteKey.Put(SomeKey, quorum, Encoding.UTF8.GetBytes(value), context));

    internal OperationResult Delete(SimulatedNode at, VersionVector? context = null) =>
        Execute(at, WriteKey.Delete(SomeKey, null, context));

    /// <summary>Executes an operation on a node, and waits for the result.</summary>
    internal OperationResult Execute(SimulatedNode at, KeyOperation operation)
    {
        HistoryEntry? over = null;
        _transport.Send("test", at, operation, ClientTimeout, abandonAfter: null, entry => over = entry);
        _simulator.RunUntil(() => over is not null, MaxWaitTime, _options.MaxEvents);
        ThrowIfFailed();
        return over?.Result ?? throw new TimeoutException($"{at.NodeId} did not respond.");
    }

    /// <summary>Executes operations concurrently, and waits for all results.</summary>
    internal IReadOnlyList<OperationResult> ExecuteAll(IEnumerable<(SimulatedNode At, KeyOperation Operation)> operations)
    {
        List<HistoryEntry> entries =
            [.. operations.Select(one => _transport.Send("test", one.At, one.Operation, ClientTimeout, abandonAfter: null, _ => { }))];
        _simulator.RunUntil(() => entries.TrueForAll(entry => entry.Result is not null), MaxWaitTime, _options.MaxEvents);
        ThrowIfFailed();
        return [.. entries.Select(entry => entry.Result ?? throw new TimeoutException($"{entry.NodeId} did not respond."))];
    }

    /// <summary>Shuts a machine down permanently, without notifying the cluster.</summary>
    internal void Destroy(SimulatedNode node) => Cluster.Retire(node);

    /// <summary>Starts a new machine that joins or replaces a member. Does not wait for the ring change.</summary>
    internal SimulatedNode Join(string? replaces = null)
    {
        var node = Cluster.Add(replaces);
        node.Start();
        return node;
    }

    /// <summary>Asks a member to leave. Does not wait for the ring change.</summary>
    internal void Leave(SimulatedNode node) => Invoke(node, leaver =>
    {
        leaver.Engine!.Admin.Leave();
        return Task.FromResult(true);
    });

    /// <summary>Returns the view that a member's leave would start with, without starting it.</summary>
    internal ClusterView PlanLeave(SimulatedNode node)
    {
        var (view, settings) = (Cluster.View, Cluster.Settings);
        return view.With([RingPlans.Leave(settings.Space, settings.Quorum.Replicas, [.. view.Members.Values], view.Members[node.NodeId])]);
    }

    /// <summary>Returns the view that the next <see cref="Join"/> would start with, without starting it.</summary>
    internal ClusterView PlanJoin()
    {
        var (view, settings) = (Cluster.View, Cluster.Settings);
        var newcomer = new MemberRecord(Cluster.NextNodeId, new("http://new"), "default", MemberState.New, Incarnation: 1, Version: 0, []);
        return view.With([RingPlans.Join(settings.Space, settings.Quorum.Replicas, [.. view.Members.Values], newcomer)]);
    }

    /// <summary>Runs a node's join or leave until reads use the new owners, and withholds the confirmations that would finish it.</summary>
    /// <returns>An action that lets the ring change finish.</returns>
    internal Action HoldRingChangeAtSwitch(SimulatedNode leader)
    {
        var release =
            Cluster.Network.Conditions.Block((from, _, request) => from == leader.NodeId && request is Ping && SeesSwitch(leader));
        RunUntil(() => Cluster.Nodes.All(SeesSwitch), "all nodes read from the new owners");
        return release;

        bool SeesSwitch(SimulatedNode node) =>
            node.RecordOf(leader) is { RingChangePhase: ChangePhase.Switched };
    }

    /// <summary>Starts the monitor that seeded runs use to count the copies of each write.</summary>
    internal CopyCountMonitor MonitorCopies()
    {
        var monitor = new CopyCountMonitor(_simulator, Cluster, OptionsWithLeaves, _history);
        monitor.Start();
        return monitor;
    }

    /// <summary>Starts the monitor that seeded runs use to find concurrent ring changes.</summary>
    internal ConcurrentRingChangeMonitor MonitorRingChanges()
    {
        var monitor = new ConcurrentRingChangeMonitor(_simulator, Cluster, OptionsWithLeaves);
        monitor.Start();
        return monitor;
    }

    /// <summary>Asks a node to start the removal of a member.</summary>
    internal RingChangeResult Remove(SimulatedNode at, string nodeId, bool isForced = false) =>
        Invoke(at, node => node.Engine!.Admin.RemoveAsync(nodeId, isForced));

    /// <summary>Sends a node a request with the current ring, as a peer would, and waits for the response.</summary>
    internal PeerResponse Send(SimulatedNode to, PeerRequest request) => Invoke(to, node =>
        node.Engine!.HandleAsync(request with { Ring = Cluster.View.RingStep }, Deadline.Never, CancellationToken.None));

    /// <summary>Runs a function inside a node's process, and waits for its result.</summary>
    internal T Invoke<T>(SimulatedNode at, Func<SimulatedNode, Task<T>> ask)
    {
        Task<T>? asked = null;
        _simulator.Schedule(TimeSpan.Zero, at.Process, () => asked = ask(at));
        _simulator.RunUntil(() => asked is { IsCompleted: true }, MaxWaitTime, _options.MaxEvents);
        ThrowIfFailed();
        return asked is { IsCompleted: true } answered
            ? answered.GetAwaiter().GetResult()
            : throw new TimeoutException($"{at.NodeId} did not respond.");
    }

    /// <summary>Returns the record of <see cref="SomeKey"/> on a node's disk.</summary>
    internal static DottedVersionVectorSet StoredAt(SimulatedNode node) =>
        StoredPages.RecordOf(node.Disk.DurableStore, SomeKey)?.Versions ?? DottedVersionVectorSet.Empty;

    /// <summary>Counts the hints on a node's disk.</summary>
    internal static int CountHintsAt(SimulatedNode node) =>
        StoredPages.OwnersOf(node.Disk.DurableStore).Sum(ownerId => StoredPages.HintsFor(node.Disk.DurableStore, ownerId).Count);

    /// <summary>Whether all replicas of a key hold the same record, and no node holds any hint.</summary>
    internal bool IsConverged(Key key)
    {
        var records = Cluster.View.PreferenceListOf(key).ReplicaIds
            .Select(
                nodeId => StoredPages.RecordOf(NodeOf(nodeId).Disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty).ToList();
        return records.TrueForAll(record => record.Equals(records[0])) && Cluster.Nodes.All(node => CountHintsAt(node) == 0);
    }

    internal static string[] ValuesOf(DottedVersionVectorSet versions) =>
        [.. versions.Siblings.Select(sibling => Encoding.UTF8.GetString(sibling.Value.Span)).Order(StringComparer.Ordinal)];

    public void Dispose() => SynchronizationContext.SetSynchronizationContext(_callerSynchronizationContext);

    private void ThrowIfFailed()
    {
        if (_simulator.HasFailed)
        {
            throw new InvalidOperationException(string.Join(Environment.NewLine, _simulator.Failures));
        }
    }

    private static RunOptions OptionsOf(StorageNodeOptions engine, int nodes, InjectedBug bug, QuorumSettings quorum) => new()
    {
        Seed = 1,
        Nodes = nodes,
        Partitions = 16,
        Quorum = quorum,
        Engine = engine,
        Bug = bug,
        MaxEvents = 20_000_000,
        Clients = new ClientOptions
        {
            Clients = 1,
            Keys = 1,
            Operations = 0,
            ThinkTimeMean = TimeSpan.Zero,
            MinTimeout = ClientTimeout,
            MaxTimeout = ClientTimeout,
            QuorumOverrideProbability = 0,
            MinWriteQuorum = 1,
            StaleContextProbability = 0,
            BlindWriteProbability = 0,
            DeleteShare = 0,
            CreateShare = 0,
            GetShare = 0,
            AbandonProbability = 0,
        },
        Network = new NetworkOptions
        {
            MinDelay = TimeSpan.FromMilliseconds(0.1),
            MaxDelay = TimeSpan.FromMilliseconds(2),
            StragglerProbability = 0,
            MaxStragglerDelay = TimeSpan.Zero,
            LossProbability = 0,
            DuplicateProbability = 0,
            LateDuplicateProbability = 0,
            OverloadProbability = 0,
            MessageLifetime = TimeSpan.FromMinutes(10),
            CrashResetsConnections = true,
            TimeoutCancelsHandlers = false,
        },
        Disks = new DiskOptions
        {
            MaxReadDelay = TimeSpan.FromMilliseconds(0.5),
            MinSyncDelay = TimeSpan.FromMilliseconds(0.5),
            MaxSyncDelay = TimeSpan.FromMilliseconds(4),
            MaxChanges = 10_000,
            RepeatProbability = 0,
        },
        Faults = new FaultOptions([], TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), IsNetworkUnreliable: false),
    };
}
