using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Finds out whether this node cannot reach a member that its other peers can. Such a node should not be a proposer: the member would not
/// forward to it, and the two would preempt each other. Neither should a node that fails the <see cref="LargeMessageCheck"/>. Thread-safe.
/// </summary>
internal sealed class BrokenLinkDetector(
    NodeContext node, FailureDetector detector, PeerStatusTable statuses, LargeMessageCheck largeMessages)
{
    private readonly Lock _lock = new();
    private long? _disagreesSince;

    /// <summary>The result of the latest <see cref="Check"/>.</summary>
    internal bool HasBrokenLink { get; private set; }

    /// <summary>Peers notice a crash or a restart at slightly different times, which must not move the proposers.</summary>
    private TimeSpan MinDisagreement => TimeSpan.FromMilliseconds(2 * (node.Options.HeartbeatIntervalMs + node.Options.HeartbeatTimeoutMs));

    /// <param name="suspectIds">The members that this node suspects.</param>
    /// <returns><see cref="HasBrokenLink"/>.</returns>
    internal bool Check(ImmutableArray<string> suspectIds)
    {
        var view = node.Members.Current;
        var disagrees = !suspectIds.IsEmpty && view.MemberIds.Any(ReachesSuspect);
        lock (_lock)
        {
            _disagreesSince = disagrees ? _disagreesSince ?? node.Time.GetTimestamp() : null;
            var missesMember = _disagreesSince is { } since && node.Time.GetElapsedTime(since) >= MinDisagreement;
            HasBrokenLink = missesMember || largeMessages.HasFailed;
            return HasBrokenLink;
        }

        bool ReachesSuspect(string peerId) => peerId != node.SelfId && !detector.IsSuspect(peerId)
            && statuses.HealthOf(peerId) is { } peer && suspectIds.Except(peer.SuspectIds).Any();
    }
}
