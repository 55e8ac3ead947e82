using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Finds out with padded pings whether this node loses large messages, as behind a proxy with a size limit. Such a node passes heartbeats,
/// but must not be a proposer. A timeout alone proves nothing, because a lock or a slow disk causes one too, and it does not show which end
/// is at fault. So after a large request has timed out, both ends test themselves against several peers. A lost
/// packet also stalls the heartbeats on its link, so the <see cref="FailureDetector"/> handles a wrong MTU. Thread-safe.
/// </summary>
internal sealed class LargeMessageCheck(NodeContext node, IReplicaTransport transport, FailureDetector detector, PeerStatusTable statuses)
{
    /// <summary>A smaller message fits into one packet, like a heartbeat.</summary>
    private const int MinSizeBytes = 1_200;

    /// <summary>The default limit of a value, which bounds the cost of a test.</summary>
    private const int MaxSizeBytes = 1024 * 1024;

    private const int MaxTestedPeers = 3;
    private const string AlertName = "large messages";

    /// <summary>A slower message would be too late for a round of Paxos.</summary>
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PauseAfterSuccess = TimeSpan.FromSeconds(2);

    /// <summary>Long, because a lost message may break its link for a moment.</summary>
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly SortedSet<string> _peerIdsToNotify = new(StringComparer.Ordinal);

    // The size for the next test; 0 if none is needed.
    private int _sizeBytes;
    private Deadline _nextTestAt = Deadline.After(TimeSpan.Zero, node.Time);

    /// <summary>Whether the latest test has failed with every peer, although they respond to heartbeats.</summary>
    internal bool HasFailed { get; private set; }

    /// <summary>Requests a test at both ends if a client's request got no response, and it or its response is large.</summary>
    internal void Observe(string peerId, PeerRequest request, PeerResponse response)
    {
        if (response is not PeerFailure { Kind: PeerFailureKind.NoAnswer } || request.Priority != RequestPriority.Client)
        {
            return;
        }

        var sizeBytes = Math.Max(request.Encode().SizeBytes, LargeRecordSizeBytesOf(request));
        if (sizeBytes < MinSizeBytes)
        {
            return;
        }

        lock (_lock)
        {
            _peerIdsToNotify.Add(peerId);
            RequestTest(sizeBytes);
        }
    }

    /// <param name="sizeBytes">The size of a message that may have been lost; 0 for none.</param>
    internal void RequestTest(int sizeBytes)
    {
        lock (_lock)
        {
            _sizeBytes = Math.Clamp(sizeBytes, _sizeBytes, MaxSizeBytes);
        }
    }

    internal void StartTestIfDue(ClusterView view, CancellationToken stopping)
    {
        int sizeBytes;
        List<string> peerIdsToNotify;
        lock (_lock)
        {
            if (_sizeBytes == 0 || !_nextTestAt.HasPassed(node.Time))
            {
                return;
            }

            sizeBytes = _sizeBytes;
            peerIdsToNotify = [.. _peerIdsToNotify.Intersect(view.MemberIds)];
            _sizeBytes = 0;
            _peerIdsToNotify.Clear();
            _nextTestAt = Deadline.Never;
        }

        foreach (var peerId in peerIdsToNotify)
        {
            _ = IsLostAsync(view.Members[peerId], new Ping { LostSizeBytes = sizeBytes }, stopping);
        }

        _ = TestAsync(view, sizeBytes, stopping);
    }

    /// <returns>The size of the record that the response may hold; 0 if the sender expects a small one.</returns>
    private int LargeRecordSizeBytesOf(PeerRequest request) => request switch
    {
        RequestBundle bundle => bundle.Requests.Max(LargeRecordSizeBytesOf),
        { MaxRecordSizeBytes: int.MaxValue } => 0,
        _ => request.MaxRecordSizeBytes > node.Options.Capacity.MaxSmallRecordSizeBytes ? request.MaxRecordSizeBytes : 0,
    };

    private async Task TestAsync(ClusterView view, int sizeBytes, CancellationToken stopping)
    {
        var startedAt = node.Time.GetTimestamp();
        var peerIds = view.MemberIds.Where(nodeId => nodeId != node.SelfId && !detector.IsSuspect(nodeId))
            .OrderBy(nodeId => statuses.HealthOf(nodeId)?.HasBrokenLink == true)
            .Take(MaxTestedPeers)
            .ToList();
        var ping = new Ping { PaddingSizeBytes = sizeBytes };
        var areLost = await Task.WhenAll(peerIds.Select(peerId => IsLostAsync(view.Members[peerId], ping, stopping)));

        // The test says nothing if the heartbeats have failed too. With one peer, it cannot tell which end is at fault.
        var hasPassed = areLost.Contains(false);
        var isConclusive = peerIds.Count > 1 && peerIds.Exists(peerId => statuses.HasRespondedSince(peerId, startedAt));
        RecordResult(hasFailed: !hasPassed && (isConclusive || HasFailed), sizeBytes);
    }

    private void RecordResult(bool hasFailed, int sizeBytes)
    {
        HasFailed = hasFailed;
        if (hasFailed)
        {
            RequestTest(sizeBytes);
            node.Alerts.Warn(
                AlertName,
                $"{node.SelfId} exchanges heartbeats with its peers, but messages of {sizeBytes} bytes are lost or take seconds. Other "
                + "replicas coordinate its keys. Check the network's bandwidth, and the size limits of proxies and sidecars.");
        }
        else
        {
            node.Alerts.Resolve(AlertName);
        }

        lock (_lock)
        {
            _nextTestAt = Deadline.After(hasFailed ? PauseAfterFailure : PauseAfterSuccess, node.Time);
        }
    }

    /// <summary>Bypasses the failure detector, because a peer that misses only large messages is still a useful replica.</summary>
    private async Task<bool> IsLostAsync(MemberRecord peer, Ping ping, CancellationToken stopping)
    {
        try
        {
            var deadline = Deadline.After(TestTimeout, node.Time);
            var response = await transport.SendAsync(peer, ping with { SenderId = node.SelfId }, deadline, stopping);
            if (response is not PeerFailure { Kind: PeerFailureKind.NoAnswer or PeerFailureKind.Unreachable })
            {
                return false;
            }

            // Wait until the deadline. If the ping has broken the link, the heartbeats need that time to show that the peer is alive.
            await Task.Delay(deadline.Remaining(node.Time), node.Time, stopping);
            return true;
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
            return false;
        }
    }
}
