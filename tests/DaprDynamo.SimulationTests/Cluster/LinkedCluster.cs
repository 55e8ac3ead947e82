using System.Collections.Concurrent;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>
/// Runs several engines in one process, connected by method calls instead of a network. A test can make members unreachable or make them
/// hang.
/// </summary>
internal sealed class LinkedCluster : IReplicaTransport, IAsyncDisposable
{
    internal static readonly Key SomeKey = Key.FromText("some key");

    /// <summary>Options with strict quorums and a long anti-entropy interval, so that background repair does not disturb a test.</summary>
    internal static readonly StorageNodeOptions Strict = new()
    {
        SloppyQuorum = false,
        HeartbeatIntervalMs = 20,
        // Use a long heartbeat timeout, so that a member that is slow on a busy test machine is not suspected of being down.
        HeartbeatTimeoutMs = 30_000,
        ExchangeIntervalMs = 600_000,
    };

    // The default operation timeout. No test waits for it to elapse; it is long so that a busy machine does not fail a test.
    private const int DefaultTimeoutMs = 120_000;

    private readonly ConcurrentDictionary<string, StorageNode> _nodes = new(StringComparer.Ordinal);
    private readonly ClusterSettings _settings = new("test", new PartitionSpace(16), new QuorumSettings(3, 2, 2));
    private readonly IReadOnlyList<MemberRecord> _members;

    private readonly StorageNodeOptions _options;
    private readonly CancellationTokenSource _disposed = new();
    private int _startCount;

    private LinkedCluster(int nodes, StorageNodeOptions options)
    {
        _options = options;
        _members = InitialRing.Of(
            _settings, Enumerable.Range(1, nodes).Select(number => ($"node-{number}", new Uri($"http://node-{number}"), "default")));
    }

    /// <summary>The members for which every request fails as unreachable.</summary>
    internal HashSet<string> Down { get; } = [];

    /// <summary>The members that accept requests but never respond.</summary>
    internal HashSet<string> Hanging { get; } = [];

    /// <summary>Intercepts each response, so that a test can inspect or replace it.</summary>
    internal Func<PeerResponse, PeerResponse> InterceptResponse { get; set; } = response => response;

    internal ConcurrentBag<(string Target, PeerRequest Request)> Sent { get; } = [];

    internal Dictionary<string, IRecordStore> Stores { get; } = new(StringComparer.Ordinal);

    /// <summary>The preference list of <see cref="SomeKey"/>: its replicas in ring order, followed by the other members.</summary>
    internal IReadOnlyList<string> Walk { get; private set; } = [];

    internal StorageNode this[string nodeId] => _nodes[nodeId];

    /// <summary>Always null, which means that the transport is ready: method calls need no connection setup.</summary>
    public string? NotReadyReason => null;

    internal static async Task<LinkedCluster> StartAsync(
        int nodes = 5, Func<string, IRecordStore>? store = null, StorageNodeOptions? options = null)
    {
        var cluster = new LinkedCluster(nodes, options ?? Strict);
        foreach (var member in cluster._members)
        {
            await cluster.LaunchAsync(member.NodeId, store?.Invoke(member.NodeId));
        }

        await Poll.UntilAsync(
            () => cluster._members.All(member => cluster._nodes.Values.All(node => !node.Admin.IsSuspect(member.NodeId)))
                && cluster._nodes.Values.All(node => node.NotServingReason is null),
            () => "The nodes did not discover each other. "
                + string.Join(", ", cluster._nodes.Values.Select(node => node.NotServingReason)));

        return cluster;
    }

    /// <summary>Starts or restarts a node, by default with an empty store, and waits until it serves requests.</summary>
    internal async Task StartNodeAsync(string nodeId, IRecordStore? store = null)
    {
        await LaunchAsync(nodeId, store);
        await Poll.UntilAsync(
            () => _nodes[nodeId].NotServingReason is null, () => $"{nodeId} is not serving: {_nodes[nodeId].NotServingReason}");
    }

    /// <summary>Stops a node gracefully and closes its store.</summary>
    internal async Task StopNodeAsync(string nodeId)
    {
        if (_nodes.TryRemove(nodeId, out var node))
        {
            await node.DisposeAsync();
            await Stores[nodeId].DisposeAsync();
        }
    }

    private async Task LaunchAsync(string nodeId, IRecordStore? store)
    {
        Walk = new ClusterView(_settings, _members).PreferenceListOf(SomeKey).AllMemberIds;
        var membership = new MembershipOptions
        {
            Settings = _settings,
            NodeId = nodeId,
            Address = new Uri($"http://{nodeId}"),
            InitialMembers = _members,
        };
        Stores[nodeId] = store ?? new MemoryRecordStore(_settings.Space);

        // Each start needs its own seed, or a restarted node would "renew" its storage generation to one that it has used before.
        var random = new Random(Interlocked.Increment(ref _startCount));
        var ports = new NodePorts(Stores[nodeId], this, TimeProvider.System, random, NullLogger<StorageNode>.Instance);
        _nodes[nodeId] = await StorageNode.StartAsync(_options, membership, ports, CancellationToken.None);
    }

    /// <summary>Builds the request with which another node would forward an operation to the replica <paramref name="to"/>.</summary>
    internal async Task<CoordinateOperation> CreateForwardRequestAsync(string to, KeyOperation operation, long number)
    {
        var pong =
            await _nodes[to].HandleAsync(Ping.Instance, Deadline.After(TestTimeout.Max, TimeProvider.System), CancellationToken.None);
        return new CoordinateOperation(operation, new OperationId(77, number), ((Pong)pong).Clock);
    }

    internal Task<OperationResult> GetAsync(string at, int? quorum = null, int timeoutMs = DefaultTimeoutMs) =>
        ExecuteAsync(at, new ReadKey(SomeKey, quorum), timeoutMs);

    internal Task<OperationResult> CreateAsync(string at, string value, int? quorum = null) =>
        ExecuteAsync(at, WriteKey.Create(SomeKey, quorum, System.Text.Encoding.UTF8.GetBytes(value)));

    internal Task<OperationResult> PutAsync(
        string at, string value, VersionVector context, int? quorum = null, int timeoutMs = DefaultTimeoutMs) =>
        ExecuteAsync(at, WriteKey.Put(SomeKey, quorum, System.Text.Encoding.UTF8.GetBytes(value), context), timeoutMs);

    internal Task<OperationResult> DeleteAsync(string at, VersionVector? context = null) =>
        ExecuteAsync(at, WriteKey.Delete(SomeKey, null, context));

    internal async Task<DottedVersionVectorSet> StoredAtAsync(string nodeId) =>
        (await Stores[nodeId].ReadAsync(SomeKey, CancellationToken.None))?.Versions ?? DottedVersionVectorSet.Empty;

    public async Task<PeerResponse> SendAsync(
        MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        await Task.Yield();
        if (request is not (Ping or SyncMembers))
        {
            Sent.Add((target.NodeId, request));
        }

        if (!_nodes.TryGetValue(target.NodeId, out var node) || Down.Contains(target.NodeId))
        {
            return new PeerFailure(PeerFailureKind.Unreachable, "It is down.");
        }

        if (Hanging.Contains(target.NodeId))
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _disposed.Token);
            await Task.Delay(deadline.Remaining(TimeProvider.System), linked.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            return new PeerFailure(PeerFailureKind.NoAnswer, "It hangs.");
        }

        return InterceptResponse(await node.HandleAsync(request, deadline, cancellationToken));
    }

    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync();
        foreach (var node in _nodes.Values)
        {
            await node.DisposeAsync();
        }

        foreach (var store in Stores.Values)
        {
            await store.DisposeAsync();
        }
    }

    internal static string[] ValuesOf(OperationResult result) => ValuesOf(result.Versions);

    internal static string[] ValuesOf(DottedVersionVectorSet versions) =>
        [.. versions.Siblings.Select(sibling => System.Text.Encoding.UTF8.GetString(sibling.Value.Span)).Order(StringComparer.Ordinal)];

    private Task<OperationResult> ExecuteAsync(string at, KeyOperation operation, int timeoutMs = DefaultTimeoutMs) =>
        _nodes[at].Keys.ExecuteAsync(
            operation, Deadline.After(TimeSpan.FromMilliseconds(timeoutMs), TimeProvider.System), CancellationToken.None);
}
