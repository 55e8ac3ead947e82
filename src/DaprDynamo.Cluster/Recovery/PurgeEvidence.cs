using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Recovery;

namespace DaprDynamo.Cluster.Recovery;

/// <summary>Derives from the members' heartbeats which replicas of a partition have received a restored node's records.</summary>
/// <param name="SelfId">The restored node.</param>
/// <param name="View">The current membership.</param>
/// <param name="ViewInCopy">The membership in the restored directory.</param>
/// <param name="Pongs">The heartbeats of the members that have just responded.</param>
/// <param name="Witnesses">The members that remember a later state of the node's disk.</param>
/// <param name="WatermarkAtStart">The watermark with which the node started.</param>
internal sealed record PurgeEvidence(
    string SelfId,
    ClusterView View,
    ClusterView ViewInCopy,
    ImmutableDictionary<string, Pong> Pongs,
    ImmutableDictionary<string, RollbackWitness> Witnesses,
    ulong WatermarkAtStart)
{
    private readonly Dictionary<int, ImmutableArray<string>?> _referencesByPartition = [];

    /// <summary>The members that the operator has not given up, and that are therefore worth waiting for.</summary>
    internal required ImmutableArray<string> AwaitableIds { get; init; }

    /// <summary>The peers that have not ruled out a restore of their own.</summary>
    internal ImmutableArray<string> PossiblyStaleIds => View.MemberIds.RemoveAll(nodeId => nodeId == SelfId || IsCurrent(nodeId));

    /// <summary>Applies <see cref="RestoreRules.SelectReferenceReplicas"/>, once per partition. Not thread-safe.</summary>
    internal ImmutableArray<string>? SelectReferences(int partition)
    {
        if (!_referencesByPartition.TryGetValue(partition, out var referenceIds))
        {
            referenceIds = RestoreRules.SelectReferenceReplicas(Of(partition));
            _referencesByPartition[partition] = referenceIds;
        }

        return referenceIds;
    }

    /// <summary>
    /// Returns the evidence of a partition's other replicas. One that has acquired the partition since the copy may have acquired it empty.
    /// It counts only if it has exchanged data with the restored node in the current ring.
    /// </summary>
    private Dictionary<string, ReplicaEvidence> Of(int partition) =>
        View.ReadPlacement.PreferenceListOf(partition).ReplicaIds.Remove(SelfId).ToDictionary(
            nodeId => nodeId,
            nodeId => ViewInCopy.IsReplica(nodeId, partition)
                ? Of(nodeId, static witness => witness.HasReceivedCopy)
                : Of(nodeId, witness => witness.HasReceivedCopyIn(View.RingEpoch)));

    /// <summary>Returns the members that block a partition. A replica that has responded is waiting for those that have not.</summary>
    internal List<string> ListAwaitedMembers(int partition)
    {
        List<string> unknownIds = [.. Of(partition).Where(static pair => pair.Value == ReplicaEvidence.Unknown).Select(pair => pair.Key)];
        var missingIds = AwaitableIds.Where(nodeId => nodeId != SelfId && !Pongs.ContainsKey(nodeId)).ToList();
        return unknownIds.Exists(Pongs.ContainsKey) && missingIds.Count > 0 ? missingIds : unknownIds;
    }

    private bool IsCurrent(string nodeId) => Pongs.GetValueOrDefault(nodeId) is { MayBeRolledBack: false };

    private ReplicaEvidence Of(string nodeId, Func<RollbackWitness, bool> hasReceivedCopy) => Witnesses.GetValueOrDefault(nodeId) switch
    {
        _ when !AwaitableIds.Contains(nodeId) => ReplicaEvidence.None,
        _ when !Pongs.ContainsKey(nodeId) => ReplicaEvidence.Unknown,
        null => ReplicaEvidence.None,
        var witness when !hasReceivedCopy(witness) => ReplicaEvidence.None,

        // Its records would protect the deleted values that it has yet to purge itself.
        _ when !IsCurrent(nodeId) => ReplicaEvidence.Unknown,
        var witness when witness.Point.Version.Watermark < WatermarkAtStart => ReplicaEvidence.HasReceivedPart,
        _ => ReplicaEvidence.HasReceivedAll,
    };
}
