using System.Collections.Immutable;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Membership;

/// <summary>
/// The three rings of a ring change, computed from the member records: the old ring, the ring that serves reads, and the new ring. They are
/// the same object if no change is in progress. A change has two phases, and members may be one step apart:
/// <list type="bullet">
/// <item><see cref="ChangePhase.Copying"/>: reads use <see cref="OldRing"/>, and writes need a quorum in both rings.</item>
/// <item><see cref="ChangePhase.Switched"/>: reads use <see cref="NewRing"/>, and writes still need a quorum in both rings.</item>
/// </list>
/// As with joint consensus in Raft (section 6), a write made during the change thus reaches a quorum of whichever ring a reader uses. The
/// new ring has the earlier writes only after they are copied, which is why reads switch only then. A hint on a fallback also counts toward
/// a write quorum, so a read can miss an acknowledged write until that hint is delivered.
/// </summary>
public sealed class RingTransition
{
    private RingTransition(Placement from, Placement serving, Placement to)
    {
        OldRing = from;
        ReadRing = serving;
        NewRing = to;
        ReplicaMoves = IsChanging ? PlacementChange.Between(from, to) : PlacementChange.None;
    }

    /// <summary>The old ring, as it was before the ring changes that are in progress.</summary>
    public Placement OldRing { get; }

    /// <summary>The ring that reads use.</summary>
    public Placement ReadRing { get; }

    /// <summary>The new ring, after all changes in progress have finished.</summary>
    public Placement NewRing { get; }

    /// <summary>
    /// The partition replicas that must be copied to get from the old ring (<see cref="OldRing"/>) to the new ring (<see cref="NewRing"/>).
    /// </summary>
    public PlacementChange ReplicaMoves { get; }

    /// <summary>
    /// The rings in which only some of the copying changes have finished; empty unless several are copying. Each can become the ring that
    /// reads use, because the other changes can be aborted, and a leader that has not learned of them can switch.
    /// </summary>
    public ImmutableArray<Placement> PartialRings { get; private init; } = [];

    /// <summary>Whether a ring change is in progress.</summary>
    public bool IsChanging => !ReferenceEquals(OldRing, NewRing);

    /// <summary>Whether a member is acquiring a partition: it is a replica in the new ring, but serves no reads for it yet.</summary>
    public bool IsBeingAcquiredBy(string nodeId, int partition) =>
        NewRing.PreferenceListOf(partition).ReplicaIds.Contains(nodeId)
            && !ReadRing.PreferenceListOf(partition).ReplicaIds.Contains(nodeId);

    /// <summary>Computes the old ring, the ring that serves reads, and the new ring from the member records.</summary>
    /// <param name="replicas">The replication factor, N.</param>
    /// <param name="records">All member records, each member once.</param>
    public static RingTransition Of(PartitionSpace space, int replicas, IReadOnlyCollection<MemberRecord> records)
    {
        var from = PlacementOf(_ => false);
        if (records.All(record => record.RingChangePhase == ChangePhase.None))
        {
            return new(from, from, from);
        }

        var to = PlacementOf(_ => true);
        var copyingIds = records.Where(record => record.RingChangePhase == ChangePhase.Copying).Select(record => record.NodeId).ToList();
        if (copyingIds.Count == 0)
        {
            return new(from, serving: to, to);
        }

        var hasSwitched = records.Any(record => record.RingChangePhase == ChangePhase.Switched);
        var partialSets = SubsetsOf(copyingIds.Order(StringComparer.Ordinal)).Where(ids => ids.Length > 0 && ids.Length < copyingIds.Count);
        return new(from, serving: hasSwitched ? PlacementAfter([]) : from, to) { PartialRings = [.. partialSets.Select(PlacementAfter)] };

        Placement PlacementAfter(string[] finishedIds) =>
            PlacementOf(record => record.RingChangePhase == ChangePhase.Switched || finishedIds.Contains(record.NodeId));

        Placement PlacementOf(Func<MemberRecord, bool> isApplied) => Placement.Of(space, replicas, RingMembersOf(records, isApplied));
    }

    /// <summary>Returns the members of the ring that results if the selected ring changes are treated as finished.</summary>
    /// <param name="records">All member records.</param>
    /// <param name="isChangeApplied">Selects the member records whose ring changes are treated as finished.</param>
    internal static IReadOnlyList<RingMember> RingMembersOf(
        IReadOnlyCollection<MemberRecord> records, Func<MemberRecord, bool> isChangeApplied)
    {
        var zones = ZoneTable.NewestIn(records, isChangeApplied);
        var tokens = new SortedDictionary<string, (string Zone, Dictionary<int, uint> Claims)>(StringComparer.Ordinal);
        foreach (var record in records.Where(record => IsInRing(record, isChangeApplied)))
        {
            var claims = new Dictionary<int, uint>();
            foreach (var token in record.RingChangePhase != ChangePhase.None && isChangeApplied(record)
                ? record.TokensAfterRingChange
                : record.Tokens)
            {
                AddTokenIfNewer(claims, token);
            }

            tokens.Add(record.NodeId, (zones?.ZoneOverriding(record) ?? record.Zone, claims));
        }

        foreach (var transfer in records.Where(record => HasLeft(record, isChangeApplied)).SelectMany(record => record.TokenSuccessors))
        {
            if (tokens.TryGetValue(transfer.SuccessorId, out var successor))
            {
                AddTokenIfNewer(successor.Claims, transfer.Token);
            }
        }

        foreach (var record in records.Where(record => record.Replaces is not null && IsInRing(record, isChangeApplied)
            && (record.RingChangePhase == ChangePhase.None || isChangeApplied(record))))
        {
            if (records.Any(other => other.NodeId == record.Replaces && other.Incarnation <= record.ReplacedMemberIncarnation))
            {
                tokens.Remove(record.Replaces!);
            }
        }

        return [.. tokens.Select(pair => new RingMember(pair.Key, pair.Value.Zone, ToTokens(pair.Value.Claims)))];
    }

    private static IEnumerable<string[]> SubsetsOf(IEnumerable<string> nodeIds) => nodeIds.Aggregate(
        (IEnumerable<string[]>)[[]], (subsets, nodeId) => [.. subsets, .. subsets.Select(subset => (string[])[.. subset, nodeId])]);

    private static bool IsInRing(MemberRecord record, Func<MemberRecord, bool> isChangeApplied) => record.State switch
    {
        MemberState.Pending => record.RingChangePhase != ChangePhase.None && isChangeApplied(record),
        // A Ready member is in the ring, unless it is still joining and its join is not treated as finished. A joining member is recognized
        // by its lack of tokens: it becomes Ready when reads switch to it, but gets its tokens only when the join finishes.
        MemberState.Ready => record.RingChangePhase == ChangePhase.None || isChangeApplied(record) || !record.Tokens.IsEmpty,
        MemberState.Leaving => record.RingChangePhase == ChangePhase.None || !isChangeApplied(record),
        _ => false,
    };

    private static bool HasLeft(MemberRecord record, Func<MemberRecord, bool> isChangeApplied) =>
        record.State == MemberState.Left
            || (record.State == MemberState.Leaving && record.RingChangePhase != ChangePhase.None && isChangeApplied(record));

    private static ImmutableArray<Token> ToTokens(Dictionary<int, uint> claims) =>
        [.. claims.Select(claim => new Token(claim.Key, claim.Value)).Order()];

    private static void AddTokenIfNewer(Dictionary<int, uint> claims, Token token) =>
        claims[token.Partition] = claims.TryGetValue(token.Partition, out var claim)
            ? Math.Max(claim, token.OwnershipVersion)
            : token.OwnershipVersion;
}
