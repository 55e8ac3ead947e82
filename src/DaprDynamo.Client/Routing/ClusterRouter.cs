using System.Collections.Concurrent;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.Client.Routing;

/// <summary>
/// Chooses the nodes for each request, based on the discovered members, their health and their latency. All clients from one dependency
/// injection registration share an instance. Thread-safe.
/// </summary>
internal sealed class ClusterRouter : INodeObserver
{
    // The fraction of a request's timeout for which the client waits for one node before it also tries the next node.
    internal const double PerNodeTimeoutFraction = 0.25;

    // At this number, the idle queues are removed, because those of departed members are never removed individually.
    private const int MaxQueues = 1024;

    private readonly ConcurrentDictionary<NodeAddress, NodeQueue> _queues = [];
    private readonly TimeProvider _time;
    private readonly DaprDynamoClientOptions _options;
    private readonly NodeHealthTracker _nodeHealth;
    private readonly NodeDiscovery _discovery;

    // Restores the members of an earlier run, once. Null if there are none, or if a node has responded.
    private volatile Lazy<Task>? _fallback;

    /// <summary>Creates the shared state, which initially contains only the configured nodes.</summary>
    /// <exception cref="ArgumentException">The options contain no node and no base address.</exception>
    internal ClusterRouter(Func<HttpClient> http, DaprDynamoClientOptions options, TimeProvider time, ILogger? logger)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.ConfiguredNodes.IsEmpty)
        {
            throw new ArgumentException($"Set {nameof(options.Nodes)} or {nameof(options.BaseAddress)}.", nameof(options));
        }

        _options = options;
        _time = time;
        Log = new ClientLog(logger ?? NullLogger.Instance, time);
        Telemetry = new ClientTelemetry(options.RecordKeys);
        var perNodeTimeout = TimeSpan.FromMilliseconds(options.TimeoutMs * PerNodeTimeoutFraction);
        Failover = new Failover(perNodeTimeout, time, this);
        UpdateQueue = new UpdateQueue(perNodeTimeout, time);
        StreamRouting = new StreamRouting(time);
        Clock = new ClusterClock(time);
        AbandonedWrites = new(time) { AttemptTime = new[] { perNodeTimeout, AbandonedWrites.DefaultAttemptTime }.Min() };
        _nodeHealth = new NodeHealthTracker(options.ConfiguredNodes, time) { OnFailed = node => QueueOf(node).FailOver() };
        _discovery = new NodeDiscovery(_nodeHealth, http, options, Log, time, () => OnMapChanged?.Invoke());
    }

    /// <summary>The most recently discovered or restored members.</summary>
    internal ClusterMap Map => _nodeHealth.Map;

    /// <summary>Is called in the background after discovery has replaced <see cref="Map"/>. It must not throw.</summary>
    internal Action? OnMapChanged { get; init; }

    /// <summary>The timeout of an ordinary request, for all its attempts together.</summary>
    internal TimeSpan Timeout => TimeSpan.FromMilliseconds(_options.TimeoutMs);

    internal ClientLog Log { get; }

    internal ClientTelemetry Telemetry { get; }

    internal NodeHealthTracker NodeHealth => _nodeHealth;

    internal Failover Failover { get; }

    internal UpdateQueue UpdateQueue { get; }

    internal ClusterClock Clock { get; }

    /// <summary>Routers can share the table, so that their clients count as one.</summary>
    internal AbandonedWrites AbandonedWrites { get; init; }

    internal TransactionSlots TransactionSlots { get; } = new();

    internal StreamRouting StreamRouting { get; }

    internal ReadablePrefix ReadablePrefix { get; } = new();

    public void OnResponse(NodeAddress node, TimeSpan retryAfter)
    {
        // This node may belong to another cluster than the earlier members, and using both would mix their data.
        _fallback = null;
        _nodeHealth.MarkResponsive(node, retryAfter);
    }

    public void OnFailure(NodeAddress node) => _nodeHealth.MarkFailed(node);

    public void OnSlow(NodeAddress node)
    {
        _nodeHealth.MarkSlow(node);
        _discovery.StartIfDue();
    }

    /// <summary>
    /// Sets the members of an earlier run as the fallback for the case that no configured node responds. They are not used otherwise,
    /// because a configured address may now lead to another cluster. Call it before the first request.
    /// </summary>
    internal void SetFallbackMembers(string clusterId, IReadOnlyList<NodeResponse> members)
    {
        var response = new NodesResponse { Formation = clusterId, Nodes = members, Replicas = [] };
        var map = ClusterMap.From(tag: null, response, _options.ResolveMemberAddress);
        _fallback = new(() => _discovery.RestoreAsync(map));
    }

    /// <summary>Probes the fallback members, if there are any, after no node has responded to a request.</summary>
    internal Task FallBackAsync() => _fallback?.Value ?? Task.CompletedTask;

    /// <summary>Returns the nodes for a request, best first, and starts discovery and probes in the background if they are due.</summary>
    /// <param name="key">The key; empty if any node will do.</param>
    internal IReadOnlyList<NodeAddress> Route(string key)
    {
        var order = _nodeHealth.OrderNodesForKey(key);
        _discovery.StartIfDue();
        return order;
    }

    internal NodeQueue QueueOf(NodeAddress node)
    {
        if (_queues.TryGetValue(node, out var queue))
        {
            return queue;
        }

        if (_queues.Count >= MaxQueues)
        {
            foreach (var idle in _queues.Where(static each => each.Value.IsIdle))
            {
                _queues.TryRemove(idle);
            }
        }

        return _queues.GetOrAdd(node, new NodeQueue(_time));
    }

    /// <summary>Sends a request to one node, and stops routing to that node if it belongs to another cluster.</summary>
    /// <exception cref="WrongClusterException">The node belongs to another cluster.</exception>
    internal async Task<HttpResponseMessage> SendAsync(
        NodeAddress node, HttpRequestMessage request, ClusterGuard.Sender send, CancellationToken cancellationToken)
    {
        ClientTelemetry.RecordRequest(node);
        try
        {
            return await ClusterGuard.SendAsync(node, request, send, cancellationToken).ConfigureAwait(false);
        }
        catch (WrongClusterException)
        {
            _nodeHealth.MarkAsInOtherCluster(node);
            Log.WarnNodeOfOtherCluster(node);
            throw;
        }
    }
}
