using System.Diagnostics;
using System.Security.Cryptography;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.Storage;
using DaprDynamo.Transport.Links;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// Ties the engine to the host's lifetime: opens the store and starts the engine before the server accepts requests, and closes both after
/// the last response.
/// </summary>
internal sealed class RunningNode(
    NodeOptions options,
    MembershipOptions membership,
    AnonymousAccess access,
    UpgradePreflight preflight,
    RecordStoreFactory stores,
    MemoryPlan memory,
    BoundAddress bound,
    IReplicaTransport peers,
    LinkIdentity link,
    IOperationObserver observer,
    IContentionObserver contention,
    TimeProvider time,
    ILoggerFactory loggers) : HostedLifecycleService, IPeerRequestHandler, IAsyncDisposable
{
    // The time limit for stopping the engine. The engine first waits for late acknowledgements and repairs (by default up to 5 s), and then
    // saves its change log (up to 3 s).
    private static readonly TimeSpan EngineStopTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan PeerRequestDrainTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DrainCheckInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan LeavePollInterval = TimeSpan.FromMilliseconds(100);

    private readonly ILogger<RunningNode> _logger = loggers.CreateLogger<RunningNode>();
    private StorageNode? _node;
    private IRecordStore? _store;
    private int _peerRequestsInFlight;

    /// <summary>The storage engine of this node.</summary>
    /// <exception cref="InvalidOperationException">The host has not started.</exception>
    internal StorageNode Node => _node ?? throw new InvalidOperationException("The node has not started.");

    /// <summary>The node's local record store.</summary>
    /// <exception cref="InvalidOperationException">The host has not started.</exception>
    internal IRecordStore Store => _store ?? throw new InvalidOperationException("The node has not started.");

    /// <summary>
    /// The storage generation, which identifies this node's copy of its data and changes if the data is lost or restored; 0 until the store
    /// is open.
    /// </summary>
    internal ulong StorageGeneration { get; private set; }

    /// <inheritdoc cref="SqliteRecordStore.RebuildStatus"/>
    internal string? RebuildStatus => (_store as SqliteRecordStore)?.RebuildStatus;

    /// <inheritdoc cref="MembershipOptions.HasSimulatedZones"/>
    internal bool HasSimulatedZones => membership.HasSimulatedZones;

    /// <summary>The <see cref="RestoreMarker"/> files that existed at the start. A later one is meant for the next start.</summary>
    internal IReadOnlyList<string> RestoreMarkerPaths { get; private set; } = [];

    /// <summary>Whether the data directory showed at the start that it was restored from a copy.</summary>
    internal bool IsRestored { get; private set; }

    internal bool IsRunning => _node is not null;

    /// <summary>The node's local view of the cluster membership.</summary>
    internal IMembership Membership => Node.Membership;

    /// <summary>Forwards a peer's request to the engine. The indirection lets endpoints be mapped before the engine exists.</summary>
    public async Task<PeerResponse> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _peerRequestsInFlight);
        try
        {
            return await Node.HandleAsync(request, deadline, cancellationToken);
        }
        finally
        {
            Interlocked.Decrement(ref _peerRequestsInFlight);
        }
    }

    public override async Task StartingAsync(CancellationToken cancellationToken)
    {
        access.CheckTokens();
        await preflight.RunAsync(cancellationToken);
        var started = Stopwatch.GetTimestamp();
        _store = await stores.OpenAsync(cancellationToken);
        StorageGeneration = _store.StorageGeneration;
        // The engine's only source of randomness. A cryptographic seed keeps nodes that start simultaneously from sharing a sequence.
        var random = new Random(RandomNumberGenerator.GetInt32(int.MaxValue));
        var ports = new NodePorts(_store, peers, time, random, loggers.CreateLogger<StorageNode>(), observer)
        {
            Contention = contention,
            ProcessId = link.ProcessId,
        };
        RestoreMarkerPaths = RestoreMarker.FindAll(options);
        IsRestored = RestoreMarkerPaths.Count > 0 || RestoreMarker.HasCopiedFiles(options);
        if (IsRestored)
        {
            _logger.LogWarning("The data directory was restored or copied, so the node first compares it with the other replicas");
        }

        var engine = EngineOptions.From(options, memory) with { IsRestored = IsRestored };
        _node = await StorageNode.StartAsync(engine, membership, ports, cancellationToken);
        _logger.LogInformation(
            "{NodeId} of cluster {Cluster} opened its {Storage} store in {TookMs:0} ms",
            options.NodeId, membership.Settings.HandshakeIdentity, options.Storage, Stopwatch.GetElapsedTime(started).TotalMilliseconds);
    }

    // If the configured port is 0, advertise the real address now that Kestrel has bound a port.
    public override Task StartedAsync(CancellationToken cancellationToken) =>
        membership.Address.Port == 0 ? Node.SetAddressAsync(bound.WithBoundPort(membership.Address)) : Task.CompletedTask;

    // Leave before the server stops listening, because peers must still fetch this node's data during the leave. A duplicate process has
    // no partitions to hand over, so it stops immediately.
    public override Task StoppingAsync(CancellationToken cancellationToken) =>
        options.LeaveOnShutdown && _node is { HasYielded: false } node ? LeaveAsync(node, cancellationToken) : Task.CompletedTask;

    // Close the engine and the store without observing the cancellation token: even after the host's shutdown timeout, the engine must
    // persist its log of recent key changes before the store closes.
    public override Task StoppedAsync(CancellationToken cancellationToken) => CloseAsync();

    // Close the engine and the store on disposal as well as on stop, because a host whose start failed is disposed without having been
    // stopped.
    public async ValueTask DisposeAsync() => await CloseAsync();

    private async Task LeaveAsync(StorageNode node, CancellationToken cancellationToken)
    {
        var deadline = Deadline.After(TimeSpan.FromSeconds(options.LeaveTimeoutSeconds), time);
        var approval = node.Admin.Leave();
        if (approval.IsDenied)
        {
            _logger.LogWarning("The node stops without leaving the cluster: {Reason}", approval.Reason);
            return;
        }

        try
        {
            while (IsLeaving() && !deadline.HasPassed(time))
            {
                await Task.Delay(LeavePollInterval, time, cancellationToken);
            }
        }
        catch (OperationCanceledException)
        {
            // The host's shutdown timeout has expired, so stop waiting for the leave to complete.
        }

        // If the request was withdrawn, the engine has logged the reason.
        if (IsLeaving())
        {
            _logger.LogWarning(
                "The node stopped before it finished leaving the cluster: {WaitsFor}",
                node.Admin.RingChangeWaitReason ?? "it is still leaving");
        }

        bool IsLeaving() => node.Admin.IsLeaveRequested && !node.Admin.HasLeftCluster;
    }

    /// <summary>
    /// Waits briefly for the peer requests that are still running. Closing a link cancels its requests but does not wait for them, and a
    /// write may already be on its way to the disk.
    /// </summary>
    private async Task DrainPeerRequestsAsync()
    {
        var deadline = Deadline.After(PeerRequestDrainTimeout, time);
        while (Volatile.Read(ref _peerRequestsInFlight) > 0 && !deadline.HasPassed(time))
        {
            await Task.Delay(DrainCheckInterval, time);
        }
    }

    private async Task CloseAsync()
    {
        if (Interlocked.Exchange(ref _store, null) is not { } store)
        {
            return;
        }

        if (_node is not null)
        {
            await DrainPeerRequestsAsync();
            try
            {
                await _node.DisposeAsync().AsTask().WaitAsync(EngineStopTimeout, time);
            }
            catch (Exception unfinished) when (unfinished is TimeoutException or OperationCanceledException)
            {
                _logger.LogInformation(
                    "The node stopped before it finished updating outdated replicas. "
                    + "No action is needed: background synchronization (anti-entropy) will update them");
            }
        }

        await stores.CloseAsync(store);
        _logger.LogInformation(
            "{NodeId} has stopped{Where}",
            options.NodeId,
            options.Storage == StorageKind.Memory ? "" : $"; its data is in {Path.GetFullPath(options.EffectiveDataDirectory)}");
    }
}
