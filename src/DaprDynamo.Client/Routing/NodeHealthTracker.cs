namespace DaprDynamo.Client.Routing;

/// <summary>
/// Tracks the health of the configured and the discovered nodes, and maintains the routing table. A discovered node gets requests only
/// after a probe has shown that this client can reach its advertised address and that it belongs to the cluster. Thread-safe.
/// </summary>
/// <param name="configured">The configured addresses of nodes or the portal; at least one.</param>
/// <param name="time">The clock.</param>
internal sealed class NodeHealthTracker(IReadOnlyList<NodeAddress> configured, TimeProvider time)
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan InitialProbeDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MinProbeInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxProbeDelay = TimeSpan.FromSeconds(60);

    private readonly Lock _lock = new();
    private readonly long _startedAt = time.GetTimestamp();
    private readonly Dictionary<NodeAddress, NodeHealth> _health =
        configured.ToDictionary(static node => node, static _ => new NodeHealth(IsConfirmedMember: true));
    private ClusterMap _map = ClusterMap.Unknown;
    private TimeSpan _nextClusterMapRefreshAt;
    private volatile RoutingTable _routingTable = new(ClusterMap.Unknown, configured, TimeSpan.MaxValue);

    // When the next refresh of the cluster map or the next health probe is due. It is read without the lock, because a stale value only
    // delays node discovery briefly.
    private TimeSpan _nextDiscoveryAt;

    /// <summary>Is called when a node that was healthy has failed; null for no call. It must not call this tracker.</summary>
    internal Action<NodeAddress>? OnFailed { get; init; }

    /// <summary>The most recently discovered members and partitions.</summary>
    internal ClusterMap Map => _routingTable.Map;

    /// <summary>Whether a refresh of the cluster map or a health probe is due.</summary>
    internal bool IsDiscoveryDue => Now >= _nextDiscoveryAt;

    /// <summary>Whether a refresh of the cluster map is due.</summary>
    internal bool IsClusterMapRefreshDue => Now >= _nextClusterMapRefreshAt;

    private TimeSpan Now => time.GetElapsedTime(_startedAt);

    /// <summary>Returns the nodes for a request, best first. See <see cref="NodeOrder"/>.</summary>
    /// <param name="key">The key; empty if any node can serve the request.</param>
    internal IReadOnlyList<NodeAddress> OrderNodesForKey(string key)
    {
        var table = _routingTable;
        if (Now >= table.ValidUntil)
        {
            lock (_lock)
            {
                table = RebuildRoutingTable();
            }
        }

        return key.Length == 0 ? table.Nodes : table.NodeOrderForKey(key);
    }

    /// <summary>Counts the usable nodes whose last request or probe got a response, even a rejection.</summary>
    internal int CountRespondingNodes()
    {
        lock (_lock)
        {
            var responding = FindUsableNodes().Where(static node => node.Value.ConsecutiveFailures == 0);
            return _map.CountNodesAt([.. responding.Select(static node => node.Key)]);
        }
    }

    /// <summary>Whether so many of a key's replicas are down that the rest is no majority; false if the replicas are unknown.</summary>
    internal bool IsMajorityDown(string key)
    {
        lock (_lock)
        {
            if (_map.Replicas.IsEmpty || !_health.Values.Any(static node => node.IsDown))
            {
                return false;
            }

            var replicas = _map.Replicas[_map.PartitionOf(key)];
            var down = replicas.Count(index => _health[_map.Nodes[index]].IsDown);
            return down > 0 && down * 2 >= replicas.Length;
        }
    }

    /// <summary>Returns the nodes that are not down, in the same order; all of them if all are down.</summary>
    internal IReadOnlyList<NodeAddress> WithoutDownNodes(IReadOnlyList<NodeAddress> nodes)
    {
        lock (_lock)
        {
            var remaining = nodes.Where(node => !_health.GetValueOrDefault(node).IsDown).ToList();
            return remaining.Count > 0 ? remaining : nodes;
        }
    }

    /// <summary>Records that a node responded. For the duration of its <c>Retry-After</c>, other nodes are preferred.</summary>
    internal void MarkResponsive(NodeAddress node, TimeSpan retryAfter)
    {
        if (retryAfter > TimeSpan.Zero || !_routingTable.IsResponsive(node))
        {
            // Mark the node as healthy, unless a node of another cluster is known to have taken over its address. Such an address is used
            // again only after a probe (GET /nodes) shows that it belongs to this cluster.
            UpdateHealth(
                node, health =>
                    health.BelongsToOtherCluster ? health : new NodeHealth(IsConfirmedMember: true) { BusyUntil = Now + retryAfter });
        }
    }

    /// <summary>
    /// Records that a request to a node failed. Requests then try this node last, until a probe of it or a request to it succeeds.
    /// </summary>
    // Further failed requests do not lengthen the delay before the next probe; only failed probes do. One short pause of a node fails many
    // concurrent requests, and must not exclude the node for a minute.
    internal void MarkFailed(NodeAddress node) =>
        UpdateHealth(node, health => health.ConsecutiveFailures > 0 ? health : WithFailure(health));

    /// <summary>Schedules a health probe of a slow node. Requests are routed to the node as before, unless the probe fails.</summary>
    internal void MarkSlow(NodeAddress node) => UpdateHealth(node, static health => health with { IsSuspect = true });

    /// <summary>Stops using an address that leads to another cluster, until a probe finds this cluster there again.</summary>
    internal void MarkAsInOtherCluster(NodeAddress node)
    {
        lock (_lock)
        {
            if (!_health.TryGetValue(node, out var before) || before.BelongsToOtherCluster)
            {
                return;
            }

            // Mark every entry with this URL: it can be listed twice, as a configured address and as the address of a discovered member.
            foreach (var (address, health) in _health.Where(entry => entry.Key.Uri == node.Uri).ToList())
            {
                _health[address] = WithFailure(health) with { BelongsToOtherCluster = true };
            }

            // Refresh the cluster map immediately, because the whole cluster may have been recreated with a new ID.
            _nextClusterMapRefreshAt = Now;
            RebuildRoutingTable();
        }
    }

    /// <summary>Whether the address was last found to lead to another cluster.</summary>
    internal bool LeadsToOtherCluster(NodeAddress node)
    {
        lock (_lock)
        {
            return _health.GetValueOrDefault(node).BelongsToOtherCluster;
        }
    }

    /// <summary>Returns the nodes whose health probe is due.</summary>
    internal IReadOnlyList<NodeAddress> FindNodesToProbe()
    {
        lock (_lock)
        {
            return [.. _health.Where(node => node.Value.NeedsProbe && node.Value.NextProbeAt <= Now).Select(static node => node.Key)];
        }
    }

    /// <summary>Records the result of a probe: whether the node is reachable and belongs to the cluster.</summary>
    internal void RecordProbe(NodeAddress node, bool isHealthy) =>
        UpdateHealth(
            node, health =>
                isHealthy ? new NodeHealth(IsConfirmedMember: true) { NextProbeAt = Now + MinProbeInterval } : WithFailure(health));

    /// <summary>Applies a map from an earlier run, unless a node has already returned a current one.</summary>
    internal void ApplyMapIfUnknown(ClusterMap map)
    {
        lock (_lock)
        {
            if (_map.ClusterId is null)
            {
                ApplyMap(map);
            }
        }
    }

    /// <summary>Applies a newly discovered cluster map, if there is one, and schedules the next refresh.</summary>
    internal void ApplyMap(ClusterMap? map)
    {
        lock (_lock)
        {
            _nextClusterMapRefreshAt = Now + RefreshInterval;
            if (map is not null)
            {
                // Forget the discovered nodes that are not in the new map. A NodeAddress includes the cluster ID, so this also removes all
                // members of a previous cluster.
                foreach (var node in _health.Keys.Except(configured).Except(map.Nodes).ToList())
                {
                    _health.Remove(node);
                }

                foreach (var node in configured.Where(node => map.ClusterId != _map.ClusterId && _health[node].BelongsToOtherCluster))
                {
                    _health[node] = new NodeHealth(IsConfirmedMember: true);
                }

                foreach (var node in map.Nodes)
                {
                    _health.TryAdd(node, new NodeHealth(IsConfirmedMember: false));
                }

                _map = map;
            }

            // Schedule a probe of each configured address that is not the address of a current member. Requests to such an address carry no
            // cluster ID, so only a probe can detect that a node of another cluster now listens there.
            foreach (var node in configured.Where(node => _map.ClusterId is not null && !_map.Nodes.Any(member => member.Uri == node.Uri)))
            {
                _health[node] = _health[node] with { IsSuspect = true };
            }

            RebuildRoutingTable();
        }
    }

    private void UpdateHealth(NodeAddress node, Func<NodeHealth, NodeHealth> change)
    {
        lock (_lock)
        {
            if (!_health.TryGetValue(node, out var before))
            {
                return;
            }

            var after = change(before);
            if (after != before)
            {
                _health[node] = after;
                RebuildRoutingTable();
            }

            if (before.ConsecutiveFailures == 0 && after.ConsecutiveFailures > 0)
            {
                OnFailed?.Invoke(node);
            }
        }
    }

    private NodeHealth WithFailure(NodeHealth health)
    {
        var failures = health.ConsecutiveFailures + 1;
        var pause = InitialProbeDelay * Math.Pow(2, Math.Min(failures - 1, 16));
        return health with { ConsecutiveFailures = failures, NextProbeAt = Now + (pause < MaxProbeDelay ? pause : MaxProbeDelay) };
    }

    /// <summary>Rebuilds the routing table from the nodes' current health, and schedules the next discovery.</summary>
    private RoutingTable RebuildRoutingTable()
    {
        var now = Now;
        var usable = FindUsableNodes();
        var ranks = usable.ToDictionary(static node => node.Key, node => RankOf(node.Value, now));
        var busy = usable.Where(node => ranks[node.Key] == NodeOrder.BusyRank).Select(static node => node.Value.BusyUntil)
            .DefaultIfEmpty(TimeSpan.MaxValue).Min();
        var checks = _health.Values.Where(static node => node.NeedsProbe).Select(static node => node.NextProbeAt)
            .DefaultIfEmpty(TimeSpan.MaxValue).Min();
        _nextDiscoveryAt = checks < _nextClusterMapRefreshAt ? checks : _nextClusterMapRefreshAt;
        _routingTable = new RoutingTable(_map, [.. usable.Select(static node => node.Key)], busy) { HealthRanks = ranks };
        return _routingTable;
    }

    private static int RankOf(NodeHealth health, TimeSpan now) => health switch
    {
        { ConsecutiveFailures: > 0 } => NodeOrder.FailedRank,
        _ when health.BusyUntil > now => NodeOrder.BusyRank,
        _ => NodeOrder.ResponsiveRank,
    };

    private List<KeyValuePair<NodeAddress, NodeHealth>> FindUsableNodes()
    {
        // Select the usable nodes, with discovered members before configured addresses, which may lead to a proxy. If a configured address
        // is also a member's address, list it only once, so that a slow read is not sent to the same node twice.
        var usable = _health.Where(static node => node.Value is { IsConfirmedMember: true, BelongsToOtherCluster: false })
            .OrderBy(node => _map.Nodes.Contains(node.Key) ? 0 : 1)
            .DistinctBy(static node => node.Key.Uri)
            .ToList();

        // Add the configured addresses that lead to another cluster only if every known node has failed. The cluster may have been
        // recreated at those addresses with a new ID, but using the old and the new cluster at the same time would mix their data.
        if (usable.TrueForAll(static node => node.Value.ConsecutiveFailures > 0))
        {
            usable.AddRange(_health.Where(node => node.Value.BelongsToOtherCluster && configured.Contains(node.Key)));
        }

        return usable;
    }

    /// <summary>What the client knows about the health of one node.</summary>
    /// <param name="IsConfirmedMember">Whether the node is configured, or has responded as a member of the cluster.</param>
    private readonly record struct NodeHealth(bool IsConfirmedMember)
    {
        /// <summary>The number of consecutive failures.</summary>
        internal int ConsecutiveFailures { get; init; }

        /// <summary>Whether the node needs a probe although it has not failed, for example because it was slow.</summary>
        internal bool IsSuspect { get; init; }

        /// <summary>Whether the node's address leads to another cluster. This also counts as a failure.</summary>
        internal bool BelongsToOtherCluster { get; init; }

        /// <summary>Whether a probe has confirmed a failure. One failure alone may be a lost connection or an overtaken request.</summary>
        internal bool IsDown => ConsecutiveFailures > 1;

        internal bool NeedsProbe => !IsConfirmedMember || ConsecutiveFailures > 0 || IsSuspect;

        /// <summary>When the next probe is due.</summary>
        internal TimeSpan NextProbeAt { get; init; }

        /// <summary>When the node's last <c>Retry-After</c> delay ends.</summary>
        internal TimeSpan BusyUntil { get; init; }
    }

    /// <summary>
    /// A routing table that requests read without a lock. It is replaced when a node's health changes, and caches each partition's node
    /// order on first use.
    /// </summary>
    private sealed class RoutingTable(ClusterMap map, IReadOnlyList<NodeAddress> nodes, TimeSpan validUntil)
    {
        private readonly IReadOnlyList<NodeAddress>?[] _nodeOrderByPartition =
            new IReadOnlyList<NodeAddress>?[Math.Max(1, map.Replicas.Length)];
        private IReadOnlyList<NodeAddress>? _nodes;

        internal ClusterMap Map => map;

        internal TimeSpan ValidUntil => validUntil;

        internal IReadOnlyDictionary<NodeAddress, int>? HealthRanks { get; init; }

        internal IReadOnlyList<NodeAddress> Nodes => _nodes ??= NodeOrder.Of([], nodes, HealthRankOf);

        internal bool IsResponsive(NodeAddress node) => HealthRankOf(node) == NodeOrder.ResponsiveRank;

        /// <summary>The keys of a Dapr actor prefer those of their replicas as proposers that also replicate their group.</summary>
        internal IReadOnlyList<NodeAddress> NodeOrderForKey(string key)
        {
            var partition = map.PartitionOf(key);
            if (map.Replicas.IsEmpty || map.GroupPartitionOf(key) is not { } group)
            {
                return NodeOrderForPartition(partition);
            }

            var replicas = map.Replicas[partition];
            return map.Replicas[group].All(replicas.Contains)
                ? NodeOrderForPartition(group)
                : OrderWithReplicasFirst(map.Replicas[group].Intersect(replicas).Union(replicas));
        }

        private IReadOnlyList<NodeAddress> NodeOrderForPartition(int partition) =>
            _nodeOrderByPartition[partition] ??= OrderWithReplicasFirst(map.Replicas.IsEmpty ? [] : map.Replicas[partition]);

        private IReadOnlyList<NodeAddress> OrderWithReplicasFirst(IEnumerable<int> replicas) =>
            NodeOrder.Of(replicas.Select(index => map.Nodes[index]).Where(nodes.Contains), nodes, HealthRankOf);

        private int HealthRankOf(NodeAddress node) =>
            HealthRanks?.GetValueOrDefault(node, NodeOrder.FailedRank) ?? NodeOrder.ResponsiveRank;
    }
}
