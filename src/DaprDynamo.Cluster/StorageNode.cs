using DaprDynamo.Cluster.AntiEntropy;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Health;
using DaprDynamo.Cluster.Listing;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Reaping;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster;

/// <summary>
/// The engine of one node: carries out clients' operations, answers its peers, and does in the background what keeps the
/// replicas together. Time, randomness, storage, transport and membership are given to it, so that hosts and the simulator
/// run the very same code.
/// </summary>
public sealed class StorageNode : IPeerRequestHandler, IAsyncDisposable
{
    /// <summary>A list of keys has at most so many a page.</summary>
    public const int MaxKeysPerPage = KeyLister.MaxLimit;

    private readonly NodeContext _node;
    private readonly LocalReplica _local;
    private readonly ReplicaClient _replicas;
    private readonly MemberGossip _gossip;
    private readonly RingMaintenance _ring;
    private readonly ReplicaMaintenance _maintenance;
    private readonly HealthMonitoring _health;
    private readonly OperationRouter _router;
    private readonly BatchOperations _batches;
    private readonly ClusterScan _scan;
    private readonly ChangeTracking _changes;
    private readonly ChangeLogStore _changeLog;
    private readonly PeerRequestHandler _peerRequests;
    private readonly BackgroundWork _background;
    private readonly BackgroundLoops _loops;

    private StorageNode(NodeContext node, LocalReplica local, EpochSource epochs, ChangeLogStore changeLog, NodePorts ports)
    {
        var (random, transport) = (ports.Random, ports.Transport);

        // Keep this order: a seed of the simulator replays only if the random generators are made in the same order.
        var (forGossip, forChanges, forExchanges, forHeartbeats) =
            (new Random(random.Next()), new Random(random.Next()), new Random(random.Next()), new Random(random.Next()));

        // What the node holds, and how it asks others.
        (_node, _local, _replicas) = (node, local, new ReplicaClient(node, local, transport));
        var views = new EpochTracker(node.Members);
        var confirmations = new Confirmations(node, _replicas, views);

        // Who belongs to the cluster, and who keeps what.
        var backupCheck = new RestoredBackupCheck(node, local, _replicas, forGossip);
        var search = new ClusterSearch(node, local, _replicas.Statuses, transport, forGossip);
        _gossip = new MemberGossip(node, _replicas, transport, search, new MemberSync(node, local.Ledger, _replicas, backupCheck), backupCheck, forGossip);
        _ring = new RingMaintenance(node, views, local, _replicas, confirmations, _gossip, forChanges);
        _maintenance = new ReplicaMaintenance(node, views, local, _replicas, confirmations, backupCheck, forExchanges);
        _health = new HealthMonitoring(node, ports.Store, local, _replicas, _gossip, _ring, _maintenance);

        // What clients ask for.
        _background = new BackgroundWork(node.Options.MaxBackgroundTasks, node.Logger);
        var reads = new ReadCoordinator(node, _replicas, _background);
        var writes = new WriteCoordinator(node, _replicas, local.Records, local.Hints, epochs, _maintenance.Repair, _background);
        var acceptor = new Acceptor(node, local);
        var proposer =
            new Proposer(node, views, local, new AcceptorClient(node, acceptor, _replicas), epochs, _background, new Random(random.Next()));
        _router = new OperationRouter(node, views, _gossip, new KeyOperations(node, reads, writes, proposer), _replicas, ports.Observer);
        _batches = new BatchOperations(node, _router, _replicas);
        var lister = new KeyLister(local.Records, local.Ledger, node.Space, node.Time, node.Options.Capacity);
        _scan = new ClusterScan(node, views, new KeyCoverage(node, _replicas, lister), _router.ExecuteAsync);
        _changeLog = changeLog;
        _changes = new ChangeTracking(node, views, local.Records, changeLog, _replicas, _router, () => NotServingReason is null);

        _peerRequests = new PeerRequestHandler(
            new EpochGate(node.Members, backupCheck), _router, new BundleResponder(node, _replicas), local, acceptor, lister,
            _changes.Source, _gossip, _ring, _maintenance, _health.Readiness);
        var recovery = new ProposalRecovery(node, local.Registers, proposer, _replicas.Detector);
        var heartbeats = new Heartbeats(node, _replicas, forHeartbeats);
        _loops = new BackgroundLoops(node.Time, node.Logger, [
            _gossip.RunAsync, heartbeats.RunAsync, .. _ring.Loops, .. _maintenance.Loops, backupCheck.Before(recovery.RunAsync),
            .. _changes.Loops, backupCheck.Before(_gossip.Seeds.RunAsync), .. _health.Loops, local.Registers.Retention.RunAsync,
        ]);
    }

    /// <summary>What the node has done since it started.</summary>
    public NodeStatistics Statistics => _node.Statistics;

    /// <summary>The last anti-entropy exchange with each peer.</summary>
    public IReadOnlyCollection<ExchangeReport> LatestExchanges => _maintenance.Exchanges.Latest;

    /// <summary>What the tombstones wait for that are this node's to reap.</summary>
    public PendingTombstones PendingTombstones => _maintenance.Reaper.Waiting();

    /// <summary>The root of each partition's hash tree; null where it is still to be built, or the node keeps no replica.</summary>
    public IReadOnlyList<ulong?> HashTreeRoots =>
        [.. Enumerable.Range(0, _node.Space.Count).Select(partition => _local.Records.Trees.TreeOf(partition)?.Root)];

    /// <summary>Who belongs to the cluster, as far as the node knows. Without members while it looks for a cluster.</summary>
    public IMembership Membership => _node.Members;

    /// <summary>Tells the node's cluster from all others ever formed, also after a restart; null while it belongs to none.</summary>
    public string? Formation => _node.Members.Formation;

    /// <summary>Why the node serves no clients, in a sentence; null when it does.</summary>
    public string? NotServingReason => _health.Readiness.NotServingReason;

    /// <summary>
    /// Why the node is not ready; null once it has joined, has copied what its live peers hold for it, and can serve requests. A node that
    /// is not ready may still serve clients, by forwarding their requests.
    /// </summary>
    public string? NotReadyReason => _health.Readiness.NotReadyReason;

    /// <summary>What is wrong with the node's disk; null unless it is stalled or failing.</summary>
    public string? DiskProblem => _node.Disk.Problem;

    /// <summary>What the node waits for with its own change of the ring, in a sentence; null when it waits for nothing.</summary>
    public string? ChangeWaitReason => _ring.Changes.WaitReason;

    /// <summary>Puts a node together and starts its work in the background. It serves clients once <see cref="NotServingReason"/> is over.</summary>
    /// <param name="options">How it works.</param>
    /// <param name="membership">Who it is, and how it finds its cluster.</param>
    /// <param name="ports">What it works with.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="StoreException">The store could not be read, or fails for another reason than a full disk.</exception>
    /// <exception cref="MembershipOptionsException">The node is to replace a member, but cannot find the cluster.</exception>
    public static async Task<StorageNode> StartAsync(StorageNodeOptions options, MembershipOptions membership, NodePorts ports, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(membership);
        ArgumentNullException.ThrowIfNull(ports);
        var disk = new DiskHealth(ports.Time);
        ports = ports with { Store = new MonitoredStore(ports.Store, disk) };
        var (store, time) = (ports.Store, ports.Time);
        var epochs = await EpochSource.OpenAsync(store, options.Capacity, cancellationToken);
        var members = await MemberTable.OpenAsync(membership, store, new AsyncPulse(time), ports.Logger, cancellationToken);
        if (members.Formation is null && membership is { Replaces: not null, Discovery.IsAlone: true })
        {
            // The node would create a cluster of its own. Only the store can tell: a member needs no seeds, and may keep the setting.
            throw new MembershipOptionsException(
                "'Dynamo:Replaces' is set, but the node has no way to find the cluster. Set 'Dynamo:Seeds', or use Consul discovery.");
        }

        var ledger = await TransferLedger.OpenAsync(store, cancellationToken);
        var clusterTime = new ClusterTime(time);
        var records = new LocalRecords(
            store, membership.Settings.Space, time, clusterTime, options.TombstoneGraceMs, options.Capacity, options.Watches);
        if (members.Own is { State: MemberState.Left, IsRemoved: false })
        {
            try
            {
                await records.RemoveAllAsync(cancellationToken);
            }
            catch (StoreFullException)
            {
                // The old records could not be deleted, so the node must not rejoin yet. The next start tries again.
                members.MayReturn = false;
            }
        }

        // The store's own number keeps nodes apart that were given the same randomness.
        var node = new NodeContext(
            members, options, time, clusterTime, session: (ulong)ports.Random.NextInt64() ^ store.Generation, disk, ports.Logger);
        var fences =
            new TombstoneFences(node.Clock, TimeSpan.FromMilliseconds(options.MessageLifetimeMs), options.Capacity.TombstoneFences);
        var retention = new ReceiptRetention(store.Receipts, options.Paxos, time, ports.Logger);
        var registers = await Registers.OpenAsync(store, records, retention, cancellationToken);
        var hints = new HintStore(store, options.MaxHints, options.Capacity.CorruptHintsPerRead, records.Recorder);
        var local = new LocalReplica(node, ledger, records, registers, hints, fences);
        var changeLog = await ChangeLogStore.OpenAsync(node, store, records.Recorder, cancellationToken);
        var engine = new StorageNode(node, local, epochs, changeLog, ports);
        await engine._gossip.BeginAsync();
        engine._loops.Start();
        return engine;
    }

    /// <summary>Tells the members where peers reach the node, when that was not known before it started.</summary>
    /// <exception cref="StoreException">It could not be written down.</exception>
    public Task SetAddressAsync(Uri address) => _node.Members.SetAddressAsync(address);

    /// <summary>Hands all partitions over to the other members and leaves the cluster. Goes on by itself; a restart in the middle calls it off unless it has begun.</summary>
    public void Leave() => _ring.Changes.Leave();

    /// <summary>Takes a dead member out of the cluster; the others take over what it kept.</summary>
    /// <param name="nodeId">The member.</param>
    /// <param name="isForced">Whether to go ahead although it answers, or most members are silent.</param>
    /// <returns>Why it cannot be done, in a sentence; null when it has begun.</returns>
    public Task<string?> RemoveAsync(string nodeId, bool isForced) => _ring.Changes.RemoveAsync(nodeId, isForced);

    /// <summary>Starts one step of rebalancing. To be called again until the ring is balanced.</summary>
    /// <returns>Who has begun, or why nobody has, in a sentence; neither when the ring is balanced.</returns>
    public Task<(string? NodeId, string? Reason)> RebalanceAsync() => _ring.Changes.RebalanceAsync();

    /// <summary>Whether the node has left the cluster, and all others know.</summary>
    public bool HasLeft => _ring.Changes.HasLeft;

    /// <summary>How far a member has come in copying what it takes over, as it last said; nothing of one that does not answer.</summary>
    public TransferProgress TransferOf(string nodeId) => StatusOf(nodeId)?.Transfer ?? TransferProgress.None;

    /// <summary>How far a member is, as it last said; null when it does not answer.</summary>
    public MemberStatus? StatusOf(string nodeId) =>
        nodeId == _node.SelfId ? _ring.Status : _replicas.Detector.IsSuspect(nodeId) ? null : _replicas.Statuses[nodeId];

    /// <summary>Returns a member's latest health report; null if it does not respond, or runs a release before 0.3.0.</summary>
    public NodeHealth? HealthOf(string nodeId) =>
        nodeId == _node.SelfId ? _health.Readiness.HealthFor(nodeId) : IsSuspect(nodeId) ? null : _replicas.Statuses.HealthOf(nodeId);

    /// <summary>Checks whether the node can be stopped, and whether its disk can be lost, right now. Takes up to three seconds.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<StopReport> CheckStopAsync(CancellationToken cancellationToken) => _health.StopCheck.RunAsync(cancellationToken);

    /// <summary>Whether the node's copy of a partition holds all that a majority of its owners has ever agreed on: then the node may be one of a majority.</summary>
    public bool HasCompleteCopy(int partition) => _local.Ledger.IsComplete(_node.Members.Current, _node.SelfId, partition);

    /// <summary>Carries out a client's operation, here or on a replica of its key.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="deadline">By when the client wants its answer.</param>
    /// <param name="cancellationToken">The client has gone: stops the waits of reads; a write that has begun goes on.</param>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<OperationResult> ExecuteAsync(KeyOperation operation, Deadline deadline, CancellationToken cancellationToken) =>
        _router.ExecuteAsync(operation, deadline, cancellationToken);

    /// <summary>Carries out many operations at once, each by itself, as <see cref="ExecuteAsync"/> would: what they ask of other nodes takes fewer messages.</summary>
    /// <param name="operations">The operations. Those of the same key are carried out in any order.</param>
    /// <param name="maxReadSizeBytes">
    /// When so many bytes of values have been read, what is not read yet is left out: see <see cref="OperationStatus.LeftOut"/>.
    /// </param>
    /// <param name="deadline">By when the client wants its answer.</param>
    /// <param name="cancellationToken">The client has gone: stops the waits of reads; a write that has begun goes on.</param>
    /// <returns>What came of each, in the same order.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<IReadOnlyList<OperationResult>> ExecuteAllAsync(
        IReadOnlyList<KeyOperation> operations, long maxReadSizeBytes, Deadline deadline, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(operations);
        return _batches.ExecuteAsync(operations, maxReadSizeBytes, deadline, cancellationToken);
    }

    /// <summary>Lists keys of the whole cluster that have a value, in the order of their bytes; see <see cref="KeyPage"/>.</summary>
    /// <param name="prefix">What they begin with; null for all.</param>
    /// <param name="after">Only keys after this one; null for the first.</param>
    /// <param name="limit">At most so many, 1 to 500.</param>
    /// <param name="effort">What is done for it.</param>
    /// <param name="deadline">By when; what nobody has told then is missing.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<KeyPage> ListKeysAsync(Key? prefix, Key? after, int limit, ScanEffort effort, Deadline deadline, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, MaxKeysPerPage);
        return _scan.ReadPageAsync(new ListKeys([], prefix, after, limit), effort, deadline, cancellationToken);
    }

    /// <summary>Reads a key that a list tells. Unlike <see cref="ExecuteAsync"/> it takes no word of members that stand in for replicas that it has no value.</summary>
    public Task<OperationResult> ReadListedAsync(Key key, Deadline deadline, CancellationToken cancellationToken) => _scan.ReadToldAsync(key, deadline, cancellationToken);

    /// <summary>Deletes a key that a list tells, as carefully as <see cref="ReadListedAsync"/> reads it.</summary>
    public Task<OperationResult> DeleteListedAsync(Key key, Deadline deadline, CancellationToken cancellationToken) => _scan.DeleteToldAsync(key, deadline, cancellationToken);

    /// <summary>
    /// The cluster time, by which values expire, in milliseconds since 1970; null until enough members have confirmed it after a start, a
    /// suspend or a jump of this node's clock.
    /// </summary>
    public long? TimeMs => _node.ClusterTime.Read() is { IsKnown: true } now ? now.Ms : null;

    /// <summary>How many of the node's keys have values that have ended and are not removed yet: its store counts them as if they had not.</summary>
    public long EndedKeys => _local.Records.Trees.CountEnded(_node.ClusterTime.NowMs);

    /// <summary>Whether all members support watches.</summary>
    public bool CanWatch => _node.Members.Current.AllKnow(Feature.ManyKeys);

    /// <summary>Watches one key, for a long poll.</summary>
    /// <param name="read">How the key is read after a change.</param>
    public KeyWatch Watch(ReadKey read) => _changes.Watch(read);

    /// <summary>Streams the newest state of each key that changes. Changes in quick succession may cause only one event.</summary>
    /// <param name="prefix">The keys' prefix; null for all keys.</param>
    /// <param name="from">Where to resume, from any node; null to start now.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    /// <returns>
    /// The batches. The first has no events, and is either a position or a gap. If the stream ends without a gap, even before its first
    /// batch, this node cannot serve it for now, and the client should resume on another.
    /// </returns>
    public IAsyncEnumerable<ChangeBatch> ReadChangesAsync(Key? prefix, ChangePosition? from, CancellationToken cancellationToken) =>
        _changes.ReadAsync(prefix, from, cancellationToken);

    /// <summary>Returns a position from which <see cref="ReadChangesAsync"/> reports every change that a later list does not see.</summary>
    public Task<ChangePosition> ReadChangePositionAsync(CancellationToken cancellationToken) => _changes.PositionAsync(cancellationToken);

    /// <summary>Ends the members' long polls of the change log, before this node stops.</summary>
    public void EndChangeWaits() => _changes.Source.EndWaits();

    /// <summary>Whether a member does not answer this node at present.</summary>
    public bool IsSuspect(string nodeId) => _replicas.Detector.IsSuspect(nodeId);

    /// <summary>How long a member has not answered; null when it does.</summary>
    public TimeSpan? SuspectFor(string nodeId) => _replicas.Detector.SuspectFor(nodeId);

    /// <summary>How many hints are kept for each member that has any.</summary>
    public ValueTask<IReadOnlyDictionary<string, long>> CountHintsAsync() => _local.Hints.CountAsync();

    /// <inheritdoc/>
    public Task<PeerAnswer> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);
        return _peerRequests.HandleAsync(request, deadline, cancellationToken);
    }

    /// <summary>
    /// Stops the background work, waits for the repairs and acknowledgements that outlive their requests, and saves the change log. Call it
    /// after the last request, and before the store is closed.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        await _loops.DisposeAsync();
        await _changeLog.SaveAfterAsync(WhenAllIdleAsync());

        async Task WhenAllIdleAsync()
        {
            await _changes.WhenIdleAsync();
            await WhenIdleAsync();
        }
    }

    /// <summary>Completes when the repairs and acknowledgements that outlive their requests are done.</summary>
    public Task WhenIdleAsync() => _background.WhenIdleAsync();
}
