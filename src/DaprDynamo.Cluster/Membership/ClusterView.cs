using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Membership;

/// <summary>An immutable snapshot of the member records that a node knows, and of the ring that is computed from them.</summary>
public sealed class ClusterView
{
    private readonly ImmutableArray<ImmutableArray<ImmutableArray<string>>> _writeGroups;
    private readonly Lazy<ulong> _ringDigest;

    /// <summary>Computes the ring, the epoch and the digest from member records.</summary>
    public ClusterView(ClusterSettings settings, IEnumerable<MemberRecord> members)
    {
        Settings = settings;
        Members = members.ToImmutableSortedDictionary(member => member.NodeId, member => member, StringComparer.Ordinal);
        Ring = RingTransition.Of(settings.Space, settings.Quorum.Replicas, [.. Members.Values]);
        MemberIds = [.. Members.Values.Where(member => member.IsInCluster).Select(member => member.NodeId)];
        ChangingMembers = [.. Members.Values.Where(member => member.RingChangePhase != ChangePhase.None)];
        RingEpoch = Members.Values.Aggregate(0UL, (sum, member) => sum + member.RingChangeStepCount);
        MembershipDigest = ComputeDigest(Members.Values);
        _ringDigest = new(() => HashOf($"{RingEpoch}/{Ring.OldRing.Digest}/{Ring.ReadRing.Digest}/{Ring.NewRing.Digest}"));
        Upgrade = UpgradeState.Of([.. Members.Values]);
        _writeGroups = [.. Enumerable.Range(0, settings.Space.Count).Select(ComputeWriteGroups)];
    }

    /// <summary>The settings that all members share.</summary>
    public ClusterSettings Settings { get; }

    /// <summary>The member records by node ID, including those of members that have left.</summary>
    public ImmutableSortedDictionary<string, MemberRecord> Members { get; }

    /// <summary>The partition assignments before and after the ring change in progress. They are the same if there is no change.</summary>
    public RingTransition Ring { get; }

    /// <summary>The assignment of partitions to members that reads use.</summary>
    public Placement ReadPlacement => Ring.ReadRing;

    /// <summary>The IDs of the members that have not left, in ordinal order.</summary>
    public ImmutableArray<string> MemberIds { get; }

    /// <summary>
    /// The records of the members that have a ring change in progress. There is at most one, unless a network partition or a crash has kept
    /// a leader from announcing its change, or a forced removal is unblocking a change that needs members that are down. A change that was
    /// not announced is missing here on the other members, so they can start and finish further ones.
    /// </summary>
    public ImmutableArray<MemberRecord> ChangingMembers { get; }

    /// <summary>
    /// The ring epoch: a version number that increases with every step of a ring change. It tells one node's rings apart, but two nodes can
    /// have the same epoch with different rings.
    /// </summary>
    public ulong RingEpoch { get; }

    /// <summary>The identity of the ring, which every request to a peer carries.</summary>
    public RingStep RingStep => field ??= RingStep.Of([.. Members.Values], Ring);

    /// <summary>
    /// A hash of the versions of all member records in this view. Gossip compares it to detect that two nodes' views of the membership
    /// differ.
    /// </summary>
    public ulong MembershipDigest { get; }

    /// <summary>
    /// A hash of the ring epoch and the rings, which heartbeats and backups carry. Views with the same hash route all requests alike. Only
    /// <see cref="RingStep"/> also says by which steps they were reached.
    /// </summary>
    internal ulong RingDigest => _ringDigest.Value;

    /// <summary>How far the upgrade from the previous release has come.</summary>
    public UpgradeState Upgrade { get; }

    /// <summary>The effect of losing each zone on the ring that reads use.</summary>
    public IReadOnlyList<ZoneExposure> ZoneExposures => field ??= ZoneExposure.Of(ReadPlacement, Members.Values);

    /// <summary>The configured zones that the ring does not use yet.</summary>
    public PendingZones PendingZones => field ??= PendingZones.Of([.. Members.Values]);

    /// <summary>Returns a member's zone in the ring that reads use. Its record lags behind until it has adopted a zone change.</summary>
    public string ZoneOf(string nodeId) =>
        ReadPlacement.Members.FirstOrDefault(member => member.NodeId == nodeId)?.Zone ?? Members[nodeId].Zone;

    /// <summary>Returns the zone in which a member runs, whether or not the ring has applied it.</summary>
    public string ConfiguredZoneOf(string nodeId) => Members[nodeId].ConfiguredZone ?? ZoneOf(nodeId);

    /// <summary>Returns a key's replicas, primary first, and the fallback members that replace unreachable replicas.</summary>
    public PreferenceList PreferenceListOf(Key key) => ReadPlacement.PreferenceListOf(Settings.Space.PartitionOf(key));

    /// <summary>Returns a key's replicas in their order as proposers.</summary>
    internal ImmutableArray<string> ProposerOrderOf(Key key) => ProposerOrder.Of(key, ReadPlacement);

    /// <summary>
    /// Returns the replica sets in each of which a write of the key must reach its quorum. Normally there is one set. While the key's
    /// partition moves, the old and the new owners each form a set. The set that reads use comes first.
    /// </summary>
    public ImmutableArray<ImmutableArray<string>> WriteGroupsOf(Key key) => WriteGroupsOf(Settings.Space.PartitionOf(key));

    /// <summary>Returns the <see cref="WriteGroupsOf(Key)">replica sets</see> of a partition's keys.</summary>
    internal ImmutableArray<ImmutableArray<string>> WriteGroupsOf(int partition) => _writeGroups[partition];

    /// <summary>Returns whether a member is a replica of a key, either before or after the ring change in progress.</summary>
    public bool IsReplica(string nodeId, Key key) => IsReplica(nodeId, Settings.Space.PartitionOf(key));

    /// <summary>Returns whether a member is a replica of a partition, either before or after the ring change in progress.</summary>
    public bool IsReplica(string nodeId, int partition)
    {
        foreach (var group in _writeGroups[partition])
        {
            if (group.Contains(nodeId))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Returns the ring partitions of which both members are replicas, in ascending order. During a ring change, it uses the placement that
    /// currently serves reads.
    /// </summary>
    internal IEnumerable<int> PartitionsSharedBy(string nodeId, string otherId) => Enumerable.Range(0, Settings.Space.Count)
        .Where(partition => ReadPlacement.PreferenceListOf(partition).ReplicaIds.Contains(nodeId))
        .Where(partition => ReadPlacement.PreferenceListOf(partition).ReplicaIds.Contains(otherId));

    /// <summary>
    /// Returns whether every member supports a feature, including members that are down. A node may store or send data that needs the
    /// feature only if this is true.
    /// </summary>
    public bool AllMembersSupport(Feature feature) => Upgrade.CommonFeature >= feature;

    /// <summary>Returns whether a member has reported that it uses this view's ring, and that no request of it uses an older one.</summary>
    /// <param name="status">Null if the member has not responded yet.</param>
    internal bool IsConfirmedBy(MemberStatus? status) => IsRingOf(status) && status.OldestActiveEpoch >= RingEpoch;

    /// <summary>Returns whether a member has reported this view's ring. Only then are the epochs in its status comparable.</summary>
    /// <param name="status">Null if the member has not responded yet.</param>
    internal bool IsRingOf([NotNullWhen(true)] MemberStatus? status) => status?.RingDigest == RingDigest;

    /// <summary>Returns whether both views route all reads and writes to the same members.</summary>
    internal bool HasSameRingAs(ClusterView other) => ReferenceEquals(Ring, other.Ring)
        || (Ring.OldRing.Digest == other.Ring.OldRing.Digest
            && Ring.ReadRing.Digest == other.Ring.ReadRing.Digest
            && Ring.NewRing.Digest == other.Ring.NewRing.Digest);

    /// <summary>Merges member records into a new view, keeping the newer record of each member.</summary>
    /// <returns>The merged view; this instance if none of the records is newer.</returns>
    public ClusterView With(IEnumerable<MemberRecord> records)
    {
        var newer = records.Where(record => record.Supersedes(Members.GetValueOrDefault(record.NodeId))).ToList();
        return newer.Count == 0
            ? this
            : new(Settings, Members.SetItems(newer.Select(record => KeyValuePair.Create(record.NodeId, record))).Values);
    }

    private ImmutableArray<ImmutableArray<string>> ComputeWriteGroups(int partition)
    {
        var serving = Ring.ReadRing.PreferenceListOf(partition).ReplicaIds;
        if (!Ring.IsChanging)
        {
            return [serving];
        }

        var groups = ImmutableArray.Create(serving);
        foreach (var ring in (Placement[])[Ring.OldRing, .. Ring.PartialRings, Ring.NewRing])
        {
            var group = ring.PreferenceListOf(partition).ReplicaIds;

            // Skip a replica set that repeats an earlier one, or is empty and so could never reach a quorum. The ring is empty before the
            // first member joins.
            if (!group.IsEmpty && !groups.Any(known => known.Length == group.Length && known.All(nodeId => group.Contains(nodeId))))
            {
                groups = groups.Add(group);
            }
        }

        return groups;
    }

    private static ulong ComputeDigest(IEnumerable<MemberRecord> members)
    {
        var text = new StringBuilder();
        foreach (var member in members)
        {
            text.Append(CultureInfo.InvariantCulture, $"{member.NodeId}/{member.Incarnation}/{member.Version}\n");
        }

        return HashOf(text.ToString());
    }

    private static ulong HashOf(string text) => BinaryPrimitives.ReadUInt64BigEndian(MD5.HashData(Encoding.UTF8.GetBytes(text)));
}
