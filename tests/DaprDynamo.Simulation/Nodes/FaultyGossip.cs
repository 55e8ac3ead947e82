using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Recovery;

namespace DaprDynamo.Simulation.Nodes;

/// <summary>Alters membership gossip to inject a <see cref="Runs.InjectedBug"/>.</summary>
internal static class FaultyGossip
{
    /// <summary>
    /// Injects a bug: removes from a gossip message each member record that marks a member as removed, if this node believes that the
    /// member has since restarted with a new disk.
    /// </summary>
    internal static ImmutableArray<MemberRecord> WithoutRemovals(ImmutableArray<MemberRecord> records, ClusterView known) =>
        records.RemoveAll(record => record.IsRemoved
            && known.Members.GetValueOrDefault(record.NodeId) is { IsRemoved: false } current
            && current.DiskGeneration > record.DiskGeneration);

    /// <summary>Injects a bug: rewrites the stale member records of removed members so that they supersede the removal.</summary>
    internal static ImmutableArray<MemberRecord> WithRemovedRevived(ImmutableArray<MemberRecord> records, ClusterView known) =>
    [
        .. records.Select(record => record.IsInCluster && RemovalOf(record.NodeId, known) is { } removal
            ? record with { Incarnation = removal.Incarnation, Version = removal.WithNextDiskGeneration().Version + 1 }
            : record),
    ];

    /// <summary>
    /// Injects a bug: if the requesting peer has not learned that a member was removed, alters the gossip response so that it requests the
    /// peer's stale record of that member.
    /// </summary>
    internal static PeerResponse RequestRemovedMembers(PeerResponse response, SyncMembers request, ClusterView known)
    {
        if (response is not MembersSynced synced)
        {
            return response;
        }

        var stale = request.Versions.Where(version => version.Incarnation < RemovalOf(version.NodeId, known)?.Incarnation);
        return synced with { Wanted = synced.Wanted.AddRange(stale.Select(version => version.NodeId)) };
    }

    internal static Pong WithoutWatermarks(Pong pong) =>
        pong with { Status = pong.Status with { DiskWatermark = 0 }, Remembered = RememberedWatermarks.None };

    private static MemberRecord? RemovalOf(string nodeId, ClusterView known) =>
        known.Members.GetValueOrDefault(nodeId) is { IsRemoved: true, IsInCluster: false } removal ? removal : null;
}
