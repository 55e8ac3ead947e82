using DaprDynamo.Cluster.AntiEntropy;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;

namespace DaprDynamo.Cluster.Health;

/// <summary>
/// Tracks whether a node that has just started has received the writes it missed: the hints that its live peers store for it and, after a
/// restart, whatever one anti-entropy pass over each shared partition finds. It completes once per process, so a peer that fails later
/// never makes the node unready.
/// </summary>
internal sealed class CatchUp(NodeContext node, TransferLedger ledger, PeerStatuses peers, ExchangeScheduler exchanges)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The limit after a restart of most nodes. Comparing large stores takes minutes, and there would be no ready node in the meantime.
    /// </summary>
    private static readonly TimeSpan MaxTimeAfterFullRestart = TimeSpan.FromSeconds(10);

    private readonly TimeSpan _peerTimeout = TimeSpan.FromMilliseconds(node.Options.SyncPatienceMs + node.Options.HeartbeatIntervalMs);
    private readonly HashSet<string> _peersWithoutHints = new(StringComparer.Ordinal);
    private volatile string? _waitReason = "The node is checking for writes that it missed.";
    private bool _mustCompare = node.Members.IsStartedAgain;
    private long _startedAt;

    /// <summary>What the node is waiting for; null once it has caught up.</summary>
    internal string? WaitReason => _waitReason;

    /// <param name="isOtherwiseReady">Whether the node has joined, holds its partitions and reaches enough members.</param>
    /// <param name="stopping">Cancels the loop.</param>
    internal async Task RunAsync(Func<bool> isOtherwiseReady, CancellationToken stopping)
    {
        _startedAt = node.Time.GetTimestamp();
        var waitingSince = _startedAt;
        while (_waitReason is not null)
        {
            // A refill copies every partition from all live replicas, which leaves nothing to compare.
            _mustCompare &= !ledger.IsRefilling;
            if (isOtherwiseReady())
            {
                _waitReason = Advance(node.Members.Current, waitingSince);
            }
            else
            {
                waitingSince = node.Time.GetTimestamp();
            }

            await Task.Delay(PollInterval, node.Time, stopping);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, node.Time, stopping);
    }

    /// <returns>What the node is still waiting for; null if it has caught up.</returns>
    private string? Advance(ClusterView view, long waitingSince)
    {
        var live = view.Present.Where(nodeId => nodeId != node.SelfId && IsLive(nodeId)).ToList();
        _peersWithoutHints.UnionWith(
            live.Where(nodeId => peers[nodeId] is not null && peers.HealthOf(nodeId) is not { HasHintsForSender: true }));
        var uncompared = live.FindAll(nodeId => _mustCompare && HasUncomparedPartitions(view, nodeId));
        uncompared.ForEach(exchanges.Expedite);

        var awaited = live.FindAll(nodeId => uncompared.Contains(nodeId) || !_peersWithoutHints.Contains(nodeId));
        var isFullRestart = live.Count(nodeId => peers.HealthOf(nodeId) is { IsCatchingUp: true }) * 2 >= live.Count;
        var hasTimedOut = isFullRestart && node.Time.GetElapsedTime(waitingSince) >= MaxTimeAfterFullRestart;
        return awaited.Count == 0 || hasTimedOut
            ? null
            : $"The node is copying the writes that it missed from {string.Join(", ", awaited)}.";
    }

    /// <summary>
    /// Whether to wait for a peer. One that is unresponsive, or has a faulty or full disk, might never complete its part.
    /// </summary>
    private bool IsLive(string nodeId)
    {
        var silence = peers.TimeSinceResponse(nodeId) ?? node.Time.GetElapsedTime(_startedAt);
        return silence < _peerTimeout && peers.HealthOf(nodeId) is null or { Disk: DiskState.Healthy };
    }

    private bool HasUncomparedPartitions(ClusterView view, string nodeId) => peers.HealthOf(nodeId) is not { IsRefilling: true }
        && view.PartitionsSharedBy(node.SelfId, nodeId).Any(partition => exchanges.Compared.Find(nodeId, partition) is null);
}
