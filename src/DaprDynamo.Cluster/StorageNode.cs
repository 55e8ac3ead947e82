using DaprDynamo.Cluster.Backups;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Listing;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Reaping;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Recovery;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster;

/// <summary>
/// The engine of one node: executes client operations, handles peer requests, and runs background work such as gossip and repair. Time,
/// randomness, storage and transport are injected, so that the real host and the simulator run the same code.
/// </summary>
public sealed class StorageNode : IPeerRequestHandler, IAsyncDisposable
{
    private readonly IReplicaTransport _transport;
    private readonly NodeContext _node;
    private readonly OwnClaim _claim;
    private readonly MemberGossip _gossip;
    private readonly HealthMonitoring _health;
    private readonly ChangeLogStore _changeLog;
    private readonly PeerRequestHandler _peerRequestHandler;
    private readonly BackgroundWork _background;
    private readonly Proposer _proposer;
    private readonly NamedLoop[] _namedLoops;
    private readonly CancellationTokenSource _stopping = new();
    private Task _runningLoops = Task.CompletedTask;

    private StorageNode(
        NodeContext node, LocalState local, ActorEpochAllocator epochs, ChangeLogStore changeLog, LocalIndexes indexes, NodePorts ports)
    {
        var random = ports.Random;

        // Create each component's random generator from the node's. Keep their order, because a simulator seed replays the same history
        // only if the generators are created in the same order.
        var forGossip = new Random(random.Next());
        var forChanges = new Random(random.Next());
        var forExchanges = new Random(random.Next());
        var forHeartbeats = new Random(random.Next());

        // Create the services that communicate with peers.
        _node = node;
        var memory = new RecordMemory(node.Options.Capacity, node.Time);
        var localReplica = new LocalReplica(node, ports.Store, local.Records, local.Hints, local.Losses, local.Pending, memory);
        var peers = PeerServices.Create(node, localReplica, ports.Transport);
        var transport = peers.Transport;
        _claim = peers.Claim;
        Processes = peers.Processes;
        var replicas = peers.Client;
        var ringEpochs = new RingEpochTracker(node.Members);
        var barrier = new RingChangeBarrier(node, peers.Detector, peers.Statuses, ringEpochs);

        // Create the components for membership, ring changes and replica maintenance.
        var reapingGate = new ReapingGate(node.Time, TimeSpan.FromMilliseconds(node.Options.Capacity.MaxReapingWaitMs));
        var generations = new StorageGenerations(node, local.Records, forGossip);
        var purger = new RestoredDataPurger(node, local.Records, local.Registers, local.Hints, replicas, peers.Detector);
        var rollbacks = new RollbackHandler(node, generations, new RollbackProbe(node, replicas), purger);
        var watermarks = new DiskWatermarkUpdater(node, local.Records, local.Hints, peers.Statuses, peers.Detector, reapingGate);
        var bootstrapper = new ClusterBootstrapper(node, local.Records, peers.Statuses, transport, forGossip);
        var sync = new MemberSync(node, replicas, peers.Statuses, rollbacks);
        Indexes = new ClusterIndexes(node, indexes, replicas, peers.Detector, peers.Statuses);
        _gossip = new MemberGossip(
            node, peers.Detector, peers.Statuses, peers.Claim, transport, bootstrapper, sync, rollbacks, generations, watermarks, Indexes,
            forGossip);
        var ring = new RingMaintenance(node, ringEpochs, local, peers, barrier, _gossip, forChanges);
        var maintenance = new ReplicaMaintenance(node, ringEpochs, local, peers, barrier, ring.Transfer, reapingGate, forExchanges);
        _health = new HealthMonitoring(node, local, peers, _gossip, ring, maintenance);

        // Create the components that execute client operations.
        _background = new BackgroundWork(node.Options.MaxBackgroundTasks, node.Logger);
        var reads = new ReadCoordinator(node, replicas, peers.Detector, memory, _background);
        var writes = new WriteCoordinator(
            node, replicas, peers.Detector, local.Records, local.Hints, epochs, maintenance.CorruptRecordRepair, _background);
        var writeGate = new WriteGate(node);
        var votes = new VoteMonitor(writeGate, local.Registers, node.Time);
        var acceptor = new Acceptor(node, local.Records, local.Registers, local.Pending, votes);
        var acceptors = new AcceptorClient(node, acceptor, replicas);
        var forProposals = new Random(random.Next());
        var loader = new LocalCopyLoader(node, local.Records, local.Registers, epochs, acceptor);
        _proposer = new(new(node, ringEpochs, acceptors, replicas, peers.Detector, loader, new(node.Clock.ProcessRunId)), forProposals);
        var orderedWrites = new OrderedWriteCoordinator(node, reads, writes, local.Records, _proposer);
        var operations = new KeyOperationCoordinator(node, reads, writes, _proposer, orderedWrites, new(node, acceptors, peers.Detector));
        var selector = new CoordinatorSelector(node, replicas, peers.Detector, peers.Statuses, peers.Links);
        var localCoordinator = new OperationGate(node, operations, localReplica, memory, writeGate, _proposer.Chains);
        var coordinators = new CoordinatorClient(node, replicas, memory);
        var writeRouter = new QuorumWriteRouter(node, selector, localCoordinator, coordinators);
        var proposerRouter = new ProposerRouter(node, selector, localCoordinator, coordinators);
        var probe = new ReplicaProbe(node, peers.Detector, replicas);
        var orderedRouter = new OrderedWriteRouter(node, selector, probe, local.Records, proposerRouter, writeRouter, coordinators);
        var unresponsive = new UnresponsiveReplicas(node, replicas, peers.Detector, peers.Statuses, transport);
        var router = new OperationRouter(
            node, ringEpochs, _gossip, transport, selector, localCoordinator, writeRouter, proposerRouter, orderedRouter, unresponsive,
            ports.Observer);
        var batches = new BatchExecutor(node, router, replicas, ringEpochs, new(node, replicas, acceptors, peers.Detector, ports.Observer));
        var steps = new StepClient(node, router, batches);
        var resolver = new BlockerResolver(node, _proposer, steps, _background);
        var transactions = new TransactionCoordinator(
            node, router, steps, peers.Detector, unresponsive, _background, forProposals, ports.Observer);
        var turns = new FilterTurns(node.Time);
        var lister = new KeyLister(local.Records, local.Pending, node.Recovery, node.Space, node.Time, node.Options.Capacity, turns);
        var scan = new ClusterScan(node, ringEpochs, new KeyCoverage(node, replicas, peers.Detector, lister), turns, router.ExecuteAsync);
        var hintCounter = new HintCounter(node, local.Hints, local.Losses, replicas);
        Keys = new KeyService(node.Members, router, batches, transactions, scan, turns, hintCounter, unresponsive);
        Admin = new AdminService(node, local, peers, ring, maintenance, _health, _gossip.RemovedMembers);
        _changeLog = changeLog;
        _transport = transport;
        Watches = new WatchService(node, ringEpochs, local.Records, changeLog, peers, memory, router, () => NotServingReason is null);
        var pauses = new PauseResponder(node, writeGate, votes, local.Pending, local.Losses);
        Backups = new BackupService(node, replicas, new(node, replicas, peers.Detector, Watches.ChangeLogServer), writeGate, pauses);

        var gate = new RingGate(node.Members, ringEpochs);
        _peerRequestHandler = new PeerRequestHandler(
            gate, router, new BundleResponder(node, replicas, memory), peers.Reports, localReplica, memory, acceptor, pauses,
            lister, hintCounter, Watches.ChangeLogServer, _gossip, sync, watermarks, ring, maintenance, _health.Readiness,
            peers.LargeMessages, peers.Processes, Indexes);
        var proposalRecovery = new ProposalRecovery(
            node, local.Registers, local.Pending, _proposer, selector, steps, localReplica, memory);
        var heartbeats = new HeartbeatSender(node, replicas, peers.Detector, peers.RoundTrips, peers.LargeMessages, forHeartbeats);

        // These loops use the stored records, or rely on the stored membership.
        NamedLoop[] afterCheck =
        [
            .. ring.Loops,
            .. maintenance.Loops,
            new("proposal-recovery", proposalRecovery.RunAsync),
            new("seed-sync", _gossip.SeedSync.RunAsync),
            new("catch-up", _health.Readiness.RunAsync),
        ];
        _namedLoops =
        [
            new("gossip", _gossip.RunAsync),
            new("heartbeats", heartbeats.RunAsync),
            .. afterCheck.Select(rollbacks.StartAfterCheck),
            .. Watches.Loops,
            new("disk-monitor", _health.DiskMonitor.RunAsync),
            new("receipt-cleanup", local.Registers.Retention.RunAsync),
            new("removed-member-monitor", _gossip.RemovedMembers.RunAsync),
            new("transaction-lock-resolver", resolver.RunAsync),
            new("seed-monitor", _gossip.Seeds.RunAsync),
            new("indexing", indexes.RunAsync),
        ];
    }

    /// <summary>Reads, writes and lists keys.</summary>
    public KeyService Keys { get; }

    /// <summary>Serves long polls and change streams.</summary>
    public WatchService Watches { get; }

    /// <summary>Makes backups consistent.</summary>
    public BackupService Backups { get; }

    /// <summary>Manages the indexes that make filters fast.</summary>
    public ClusterIndexes Indexes { get; }

    /// <summary>Changes the ring and reports the node's state.</summary>
    public AdminService Admin { get; }

    /// <summary>The engine's background loops, which the host samples and reports.</summary>
    public BackgroundLoops Loops => _node.Loops;

    /// <summary>This node's view of the cluster's members. It is empty until the node has found a cluster.</summary>
    public IMembership Membership => _node.Members;

    /// <summary>The cluster's unique ID, which persists across restarts; null until the node belongs to a cluster.</summary>
    public string? ClusterId => _node.Members.ClusterId;

    /// <summary>A seed that belongs to an older cluster than this node, which therefore does not serve; null for none.</summary>
    public string? OlderClusterSeed => _node.Members.OlderClusterSeed;

    /// <inheritdoc cref="OwnClaim.Duplicate"/>
    public DuplicateProcess? Duplicate => _claim.Duplicate;

    /// <summary>Whether this process has yielded to another with its node ID, and so must not act for the member.</summary>
    public bool HasYielded => _claim.HasYielded;

    /// <summary>A message that explains why the node rejects client requests; null if it serves them.</summary>
    public string? NotServingReason => _health.Readiness.NotServingReason;

    /// <summary>
    /// Why the node is not ready; null once it has joined, has copied what its live peers hold for it, and can serve requests. A node that
    /// is not ready may still serve clients, by forwarding their requests.
    /// </summary>
    public string? NotReadyReason => _health.Readiness.NotReadyReason;

    /// <summary>Why the node rejects requests that need unreachable peers without trying them; null if it tries them.</summary>
    public string? TransportOutageReason => _transport.OutageReason;

    /// <summary>
    /// The latest that the cluster time can be, in milliseconds since 1970. TTLs start at it. Null until enough members have confirmed the
    /// time after a start, a suspend or a jump of this node's clock.
    /// </summary>
    public long? ClusterTimeMs => _node.ClusterTime.Read() is { IsKnown: true } now ? now.LatestMs : null;

    /// <summary>The time by which this node judges <see cref="KeyOperation.NotAfterMs"/>, even without the cluster time.</summary>
    public long TimeOfLimitsMs => LateWrites.NowMs(_node.ClusterTime.Read(), _node);

    /// <summary>
    /// The time up to which values have expired. Trails <see cref="ClusterTimeMs"/> while clocks disagree; null if the time is unknown.
    /// </summary>
    public long? ExpiredUpToMs => _node.ClusterTime.Read() is { IsKnown: true } now ? now.UnixTimeMs : null;

    internal ProcessGate Processes { get; }

    /// <summary>Creates a node and starts its background work. The node serves once <see cref="NotServingReason"/> is null.</summary>
    /// <param name="membership">The node's identity, and how it finds its cluster.</param>
    /// <param name="ports">The store, transport, clock and other dependencies.</param>
    /// <exception cref="StoreException">The store could not be read, or failed for a reason other than a full disk.</exception>
    /// <exception cref="MembershipOptionsException">The node must not create a cluster, but has no way to find one.</exception>
    public static async Task<StorageNode> StartAsync(
        StorageNodeOptions options, MembershipOptions membership, NodePorts ports, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(membership);
        ArgumentNullException.ThrowIfNull(ports);
        var disk = new DiskHealth(ports.Time);
        ports = ports with { Store = new MonitoredStore(ports.Store, disk) };
        var store = ports.Store;
        var time = ports.Time;
        var violations = new InvariantViolations(time, ports.Logger);
        var epochs = await ActorEpochAllocator.OpenAsync(store, options.Capacity, cancellationToken);
        var members = await MemberTable.OpenAsync(membership, store, time, violations, ports.Logger, cancellationToken);
        if (members.ClusterId is null)
        {
            RequireWayToFindCluster(membership);
        }

        var clusterTime = new ClusterTime(time);
        var records = new LocalRecords(store, membership.Settings.Space, time, clusterTime, options);
        if (members.OwnRecord is { State: MemberState.Left, IsRemoved: false })
        {
            try
            {
                await records.RemoveAllAsync(cancellationToken);
            }
            catch (StoreFullException)
            {
                // The disk is full, so the records from before this node left the cluster could not be deleted. Prevent the node from
                // rejoining with that stale data. The next start tries the deletion again.
                members.MayRejoin = false;
            }
        }

        // Mix the storage generation (the random ID of the data directory) into this process's session ID, so that two nodes get different
        // session IDs even if they were given the same random seed.
        var session = ports.ProcessId ?? ((ulong)ports.Random.NextInt64() ^ store.StorageGeneration);
        var node = new NodeContext(members, options, time, clusterTime, session, disk, ports.Logger)
        {
            Contention = ports.Contention,
            Violations = violations,
        };
        var retention = new ReceiptRetention(store.Receipts, options.Paxos, time, ports.Logger);
        var registers = await RegisterStore.OpenAsync(store, records, retention, violations, cancellationToken);
        var hints = new HintStore(store, options.MaxHints, options.Capacity.MaxCorruptHintsDeletedPerRead, records, ports.Logger);
        var losses = await LostRecordLedger.OpenAsync(store, cancellationToken);
        var pending = new PendingProposals(registers, store.Index, node.Space, node.Members.Current.Settings.Quorum.Replicas);
        var local = new LocalState(store, records, registers, hints, losses, pending);
        var changeLog = await ChangeLogStore.OpenAsync(node, store, records.ChangeLogRecorder, cancellationToken);
        var indexes = await LocalIndexes.OpenAsync(node, store, cancellationToken);
        var engine = new StorageNode(node, local, epochs, changeLog, indexes, ports);
        await engine._gossip.RunLocalStartupStepsAsync();
        engine._runningLoops = Task.WhenAll(engine._namedLoops.Select(loop => engine.Loops.RunAsync(loop, engine._stopping.Token)));
        return engine;
    }

    /// <summary>Publishes the address at which peers reach this node, if it was not known before the node started.</summary>
    /// <exception cref="StoreException">The address could not be persisted.</exception>
    public Task SetAddressAsync(Uri address) => _node.Members.SetAddressAsync(address);

    /// <inheritdoc/>
    public Task<PeerResponse> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);
        var rejection = Processes.Admit(request);
        return rejection is null
            ? _peerRequestHandler.HandleAsync(request, deadline, cancellationToken)
            : Task.FromResult<PeerResponse>(rejection);
    }

    /// <summary>
    /// Stops the background work, waits for the repairs and acknowledgements that outlive their requests, and saves the change log. Call it
    /// after the last request, and before the store is closed.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (!_stopping.IsCancellationRequested)
        {
            _stopping.Cancel();
            _proposer.StopSweeping();
            await _runningLoops;
            _stopping.Dispose();
        }

        await _changeLog.SaveAfterAsync(WhenAllIdleAsync());

        async Task WhenAllIdleAsync()
        {
            await Watches.WhenIdleAsync();
            await WhenIdleAsync();
        }
    }

    /// <summary>
    /// Completes when all background work that continues after a request's response, such as read repair and waiting for late
    /// acknowledgements, has finished. Commits that wait for another message are sent at once.
    /// </summary>
    public async Task WhenIdleAsync()
    {
        await _background.WhenIdleAsync();
        await _proposer.WhenIdleAsync();
    }

    /// <summary>
    /// Options validation cannot check this, because the same settings are valid for a node that is already a member, which only the store
    /// shows.
    /// </summary>
    private static void RequireWayToFindCluster(MembershipOptions membership)
    {
        var setting = membership switch
        {
            { ReplacedNodeId: not null } => "'Dynamo:Replaces' is set",
            { Creation: ClusterCreation.Never } => "'Dynamo:CreateCluster' is Never",
            _ => null,
        };
        if (setting is not null && membership.Discovery.IsStandalone)
        {
            throw new MembershipOptionsException(
                $"{setting}, but the node has no way to find the cluster. Set 'Dynamo:Seeds', or use Consul discovery.");
        }
    }
}
