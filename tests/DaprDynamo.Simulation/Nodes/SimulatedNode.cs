using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Backups;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;
using DaprDynamo.Simulation.Transactions;
using DaprDynamo.Storage;

namespace DaprDynamo.Simulation.Nodes;

/// <summary>
/// One machine of the cluster. Its disk and wall clock outlive its processes, and a supervisor restarts a process that fails to start.
/// </summary>
internal sealed class SimulatedNode(
    Simulator simulator,
    SimulatedNetwork network,
    RunOptions options,
    string nodeId,
    Func<bool, MembershipOptions> membership,
    SimulatedDisk disk,
    EngineCounts counts,
    SeedStreams streams)
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan DrainPollInterval = TimeSpan.FromMilliseconds(10);

    private readonly Random _random = streams.Open($"machine {nodeId}");
    private SimulatedStore? _store;
    private ScheduledEvent? _scheduledStart;
    private int _startCount;
    private bool _renewsGeneration;

    internal string NodeId { get; } = nodeId;

    /// <summary>The name by which network faults select the machine as a sender. Only a clone's differs from its node ID.</summary>
    internal string MachineName { get; private init; } = nodeId;

    /// <summary>The host name that the node advertises, such as a shared Dapr app ID; null for <see cref="Host"/>.</summary>
    internal string? AdvertisedHost { get; set; }

    /// <summary>The host name at which the node listens. Change it only while the node is down.</summary>
    internal string Host { get; set; } = nodeId;

    /// <summary>The seed discovery that the node uses from its next start on; null to use the run's default.</summary>
    internal IDiscovery? Discovery { get; set; }

    /// <summary>When the node may create a cluster, from its next start on.</summary>
    internal ClusterCreation Creation { get; set; }

    /// <summary>Whether the node holds the upgrade from its next start on.</summary>
    internal bool HoldsUpgrade { get; set; } = options.InitialFeature == Feature.Release9Held;

    /// <summary>The zone that the node is configured with from its next start on.</summary>
    internal string Zone { get; set; } = ZoneChangeGenerator.PickZone(options.Changes, streams.Open($"zone {nodeId}"));

    /// <summary>Receives the traces from the node's next start on; null for none.</summary>
    internal IOperationObserver? Observer { get; set; }

    /// <summary>Receives the contended keys from the node's next start on; null for none.</summary>
    internal IContentionObserver? Contention { get; set; }

    internal SimulatedDisk Disk => disk;

    internal WallClock WallClock { get; } = new();

    /// <summary>The running process; null while the node is down.</summary>
    internal SimulatedProcess? Process { get; private set; }

    /// <summary>The engine; null until it has started.</summary>
    internal StorageNode? Engine { get; private set; }

    internal TimeProvider? Clock { get; private set; }

    /// <summary>How often the node was given an empty disk.</summary>
    internal int DisksReplaced { get; private set; }

    /// <summary>The node's view now, or when its last process ended; null if it has never run.</summary>
    internal ClusterView? LastView { get => Engine?.Membership.Current ?? field; private set; }

    internal int StartCount => _startCount;

    internal bool IsUp => Engine is not null;

    /// <summary>Returns a member's record in this node's view; null if this node is down or does not know the member.</summary>
    internal MemberRecord? RecordOf(SimulatedNode member) => Engine?.Membership.Current.Members.GetValueOrDefault(member.NodeId);

    internal void Start()
    {
        CancelScheduledStart();
        if (Process is not null)
        {
            return;
        }

        var engineRandom = streams.Open($"engine {MachineName} {_startCount}");
        var process = new SimulatedProcess(simulator, MachineName) { Id = (ulong)engineRandom.NextInt64() };
        var clock = new SimulatedClock(simulator, process, WallClock, _random.NextInt64(TimeSpan.TicksPerDay, 10 * TimeSpan.TicksPerDay));
        var store = new SimulatedStore(simulator, process, disk, NodeId, options.Bug, IsPartitionHidden);
        if (options.Bug == InjectedBug.DropsHintsOnRestart)
        {
            disk.DropHints();
        }

        if (options.Bug == InjectedBug.ForgetsPromisesOnRestart)
        {
            disk.DropRegisters();
        }

        var member = membership(_startCount == 0);
        member = member with
        {
            Address = new Uri($"http://{AdvertisedHost ?? Host}"),
            ProcessName = MachineName,
            Discovery = Discovery ?? member.Discovery,
            Creation = Creation,
            HoldsUpgrade = HoldsUpgrade,
            Zone = Zone,
        };
        _startCount++;
        var logger = new NodeLogger(simulator, MachineName);
        var ports = new NodePorts(store, TransportOf(process, clock), clock, engineRandom, logger, Observer)
        {
            Contention = Contention,
            ProcessId = process.Id,
        };
        Process = process;
        Clock = clock;
        _store = store;
        Trace("starts");
        simulator.Schedule(TimeSpan.Zero, process, () => _ = StartEngineAsync(member, ports, process));
    }

    /// <summary>Kills the process immediately, as a crash or power failure does.</summary>
    internal void Crash()
    {
        CancelScheduledStart();
        if (Process is not null)
        {
            Trace("crashes");
            LastView = Engine?.Membership.Current ?? LastView;
            CollectStatistics();
            Process.Kill();
            _store!.Crash();
            network.StopListening(Host);
            Process = null;
            Engine = null;
            Clock = null;
            _store = null;
        }
    }

    /// <summary>Stops the node as its host does: ends its streams, completes the requests in flight, and disposes of the engine.</summary>
    /// <param name="stopped">Called once the process has ended, unless it crashes first.</param>
    internal void StopGracefully(Action stopped)
    {
        var engine = Engine ?? throw new InvalidOperationException($"{NodeId} is not up.");
        var process = Process!;
        simulator.Schedule(TimeSpan.Zero, process, () => _ = StopAsync(engine, process, stopped));
    }

    /// <summary>Shuts the machine down permanently, and cancels any scheduled restart.</summary>
    internal void Retire() => Crash();

    /// <summary>Adds the engine's statistics to the run's totals. Call it just before the engine stops.</summary>
    internal void CollectStatistics()
    {
        if (Engine is not null)
        {
            counts.Add(Engine.Admin.Statistics);
        }
    }

    internal void StartAfter(TimeSpan wait)
    {
        CancelScheduledStart();
        _scheduledStart = simulator.Schedule(wait, null, Start);
    }

    /// <summary>Crashes the node and replaces its disk with an empty one.</summary>
    internal void LoseDisk()
    {
        Crash();
        disk.ReplaceWithEmptyDisk(keepGeneration: options.Bug == InjectedBug.KeepsItsGenerationWithoutItsDisk);
        DisksReplaced++;
        Trace("has an empty disk");
    }

    /// <summary>Crashes the node and rolls its disk back to a snapshot.</summary>
    internal void RestoreDisk(MemoryRecordStore copy, bool isDeclared = false)
    {
        _renewsGeneration = isDeclared;
        Crash();
        disk.Restore(copy);
        Trace("has an older copy of its disk");
    }

    /// <summary>Creates a stopped machine with this node's ID and a snapshot of its disk. The checkers do not know it.</summary>
    internal SimulatedNode Clone(string host, bool isDeclaredRestore)
    {
        var copy = new SimulatedDisk(new PartitionSpace(options.Partitions), streams.Open($"disk {host}"), options.Disks, new DiskCounts());
        var clone = new SimulatedNode(simulator, network, options, NodeId, _ => membership(false), copy, new EngineCounts(), streams)
        {
            MachineName = host,
            Host = host,
        };
        clone.RestoreDisk(disk.TakeSnapshot(), isDeclaredRestore);
        return clone;
    }

    /// <summary>Returns the operation that the engine receives for a client's request, which an injected bug may alter.</summary>
    internal KeyOperation ApplyInjectedBug(KeyOperation request) => (options.Bug, request) switch
    {
        (InjectedBug.RenewsDespiteMismatch, ReadKey read) => read with { RenewalCondition = Condition.None },
        (InjectedBug.RenewsWithoutConsensus, ReadKey { RenewalCondition.IfMatchTags.IsEmpty: false } read) =>
            read with { RenewalCondition = Condition.None, IsLinearizable = false },
        _ => request,
    };

    private async Task StopAsync(StorageNode engine, SimulatedProcess process, Action stopped)
    {
        if (network.ListenerAt(Host) is not { } endpoint)
        {
            // Do nothing, because the node is already stopping.
            return;
        }

        Trace("stops");
        CollectStatistics();
        Engine = null;
        endpoint.IsDraining = true;
        try
        {
            engine.Watches.CancelLongPolls();
            process.Stopping?.Invoke();
            while (endpoint.RequestsInProgress.Count > 0 || process.ActiveRequests > 0)
            {
                await Task.Delay(DrainPollInterval, endpoint.Clock);
            }

            await EngineUnderTest.StopAsync(engine);
            simulator.Schedule(TimeSpan.Zero, process, () =>
            {
                Crash();
                stopped();
            });
        }
        catch (Exception failure)
        {
            simulator.Fail($"{NodeId} could not stop: {failure}");
        }
    }

    private async Task StartEngineAsync(MembershipOptions member, NodePorts ports, SimulatedProcess process)
    {
        try
        {
            var engine = await EngineUnderTest.StartAsync(options.Engine with { IsRestored = _renewsGeneration }, member, ports);
            _renewsGeneration = false;
            simulator.RequireInsideProcess(process, "the engine's start");
            network.Listen(new NetworkEndpoint(Host, process, ports.Time, HandlerOf(engine)));
            Engine = engine;
            Trace("is ready");
        }
        catch (StoreException failure)
        {
            Trace($"cannot start: {failure.Message}");
            simulator.Schedule(TimeSpan.Zero, null, () =>
            {
                Crash();
                StartAfter(RestartDelay);
            });
        }
        catch (Exception failure)
        {
            simulator.Fail($"{NodeId} could not start: {failure}");
        }
    }

    private IPeerRequestHandler HandlerOf(StorageNode engine) => options.Bug switch
    {
        InjectedBug.None => engine,
        var bug when FaultyChangeSource.Injects(bug) => new FaultyChangeSource(engine, disk, bug),
        var bug when options.Backups is not null => new FaultyBackupHandler(engine, bug),
        var bug when options.Transactions is not null => new FaultyStepHandler(engine, disk, bug),
        var bug => new FaultyRequestHandler(engine, disk, Clock!, bug),
    };

    private IReplicaTransport TransportOf(SimulatedProcess process, TimeProvider clock)
    {
        var transport = new NodeTransport(simulator, network, process, clock, MachineName);
        return options.Bug == InjectedBug.None
            ? transport
            : new FaultyTransport(
                transport, NodeId, disk, new PartitionSpace(options.Partitions), () => Engine?.Membership.Current, options.Bug);
    }

    /// <summary>
    /// Returns whether a ring partition's records are hidden from this node while it leaves, so that it does not hand them off. This
    /// injects <see cref="InjectedBug.LeavesWithRecords"/>.
    /// </summary>
    private bool IsPartitionHidden(int partition) => options.Bug == InjectedBug.LeavesWithRecords && Engine?.Membership is { } membership
        && membership.Current.Members.GetValueOrDefault(NodeId) is { State: MemberState.Leaving or MemberState.Left }
        && !membership.Current.IsReplica(NodeId, partition);

    private void CancelScheduledStart()
    {
        if (_scheduledStart is not null)
        {
            Simulator.Cancel(_scheduledStart);
            _scheduledStart = null;
        }
    }

    private void Trace(string what)
    {
        simulator.Digest.Add(simulator.NowTicks);
        simulator.Digest.Add(NodeId);
        simulator.Digest.Add(what);
        simulator.Trace.Write(simulator.NowTicks, MachineName, $"{what}");
    }
}
