using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Keeps a node out of a running cluster that has not completed its upgrade to the previous release. Old member records alone prove
/// nothing, because a cluster that was stopped for the upgrade has them too. So the members are asked which release they run.
/// </summary>
/// <param name="options">The identity of the node that is about to start or join.</param>
/// <param name="transport">Reaches the members.</param>
/// <param name="time">The clock for timeouts.</param>
public sealed class ReleaseCheck(MembershipOptions options, IReplicaTransport transport, TimeProvider time)
{
    /// <summary>The name of the store's metadata that <see cref="CheckBeforeFirstStartAsync"/> needs.</summary>
    public const string MetadataName = SavedMembership.MetadataName;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Decides whether this release may open a data directory for the first time. Opening it migrates the data, so this must run first.
    /// </summary>
    /// <param name="metadata">The stored value of <see cref="MetadataName"/>.</param>
    /// <param name="waitForTransportAsync">Completes when the transport can send. It is called only if members must be asked.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    /// <exception cref="Records.StoreMismatchException">The data directory belongs to another node.</exception>
    public async Task<Approval> CheckBeforeFirstStartAsync(
        byte[] metadata, Func<Task> waitForTransportAsync, CancellationToken cancellationToken)
    {
        var saved = SavedMembership.Decode(metadata, options.NodeId);
        if (saved.Members.SelectMany(member => member.Tokens).Any(token => token.Partition >= options.Settings.Space.Count))
        {
            // No ring can be computed. The store rejects the changed number of partitions with the remedy, before it migrates anything.
            return Approval.Granted;
        }

        var view = new ClusterView(options.Settings, saved.Members);

        // An old node that is started later must not keep an upgraded one from restarting.
        var isFirstStart = view.Members.GetValueOrDefault(options.NodeId) is { } own && !UpgradeState.IsUpgraded(own);
        if (!isFirstStart || FindOldMembers(view).Count == 0)
        {
            return Approval.Granted;
        }

        await waitForTransportAsync();

        // The other members may have been upgraded while this node was down.
        var pull = new SyncMembers(saved.ClusterId, MemberSync.VersionsIn(view), []);
        var pulled = await SendToOthersAsync(view, pull, cancellationToken);
        var latest = pulled.OfType<MembersSynced>().Aggregate(view, static (merged, response) => merged.With(response.Records));
        return await CheckAsync(latest, cancellationToken);
    }

    /// <summary>Denies if a member's record is too old, unless every member that responds already runs this release.</summary>
    internal async Task<Approval> CheckAsync(ClusterView view, CancellationToken cancellationToken)
    {
        var oldMembers = FindOldMembers(view);
        if (oldMembers.Count == 0)
        {
            return Approval.Granted;
        }

        var responses = await SendToOthersAsync(view, Ping.Instance, cancellationToken);
        if (responses.OfType<PeerFailure>().FirstOrDefault(static failure => failure.Kind == PeerFailureKind.Refused) is { } rejection)
        {
            return Approval.Denied(
                $"{options.NodeId} has not changed its data, because it cannot ask a running member for its release. {rejection.Detail}");
        }

        return responses.Any(static response => response is Pong { IsUpgraded: false })
            ? Approval.Denied($"{options.NodeId} has not changed its data. {IncompatibleRelease.DescribeTooOld(oldMembers)}")
            : Approval.Granted;
    }

    // An old node that only waits to join is no part of the ring, and must not keep others out.
    private List<MemberRecord> FindOldMembers(ClusterView view) =>
    [
        .. view.MemberIds.Remove(options.NodeId).Select(nodeId => view.Members[nodeId])
            .Where(static member => member.State != MemberState.New && UpgradeState.PredatesPreviousRelease(member)),
    ];

    private Task<PeerResponse[]> SendToOthersAsync(ClusterView view, PeerRequest request, CancellationToken cancellationToken) =>
        Task.WhenAll(view.MemberIds.Remove(options.NodeId).Select(nodeId => transport.SendAsync(
            view.Members[nodeId], request with { SenderId = options.NodeId }, Deadline.After(RequestTimeout, time), cancellationToken)));
}
