using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;

namespace DaprDynamo.Core.Ring;

/// <summary>
/// The immutable assignment of partitions to members. It is a pure function of the members' tokens and zones, independent of their order. A
/// partition's first replica is the owner of its token range. The other replicas follow clockwise, and members in unused zones take
/// precedence (Dynamo, sections 4.2 and 4.3).
/// </summary>
public sealed class Placement
{
    private readonly ImmutableArray<PreferenceList> _preferenceLists;

    private Placement(PartitionSpace space, int replicas, ImmutableArray<RingMember> members, ImmutableArray<PreferenceList> lists)
    {
        PartitionSpace = space;
        ReplicationFactor = replicas;
        Members = members;
        _preferenceLists = lists;
    }

    /// <summary>The partition space.</summary>
    public PartitionSpace PartitionSpace { get; }

    /// <summary>The replication factor, N. A cluster with fewer members stores each partition on all of them.</summary>
    public int ReplicationFactor { get; }

    /// <summary>The members, sorted by ID.</summary>
    public ImmutableArray<RingMember> Members { get; }

    /// <summary>How evenly the partitions are spread.</summary>
    /// <remarks>Computed lazily, because every update of a member record creates a placement, and the balance is rarely read.</remarks>
    public RingBalance Balance => field ??= RingBalance.Of(this);

    /// <summary>A hash of all preference lists, as 32 hexadecimal digits. Nodes compare it to check that they have the same ring.</summary>
    public string Digest => field ??= DigestOf(this);

    /// <summary>Computes the preference lists of all partitions.</summary>
    /// <param name="replicas">The replication factor, N; at least 1.</param>
    /// <param name="members">The distinct members, in any order. Members without tokens come last in every preference list.</param>
    /// <exception cref="ArgumentException">A member is listed twice, or has a token outside the partition space.</exception>
    public static Placement Of(PartitionSpace space, int replicas, IEnumerable<RingMember> members)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(replicas, 1);
        ImmutableArray<RingMember> sorted = [.. members.OrderBy(member => member.NodeId, StringComparer.Ordinal)];
        for (var i = 0; i < sorted.Length; i++)
        {
            var member = sorted[i];
            var isDuplicate = i > 0 && member.NodeId == sorted[i - 1].NodeId;
            if (isDuplicate || member.Tokens.Any(token => !space.Contains(token.Partition)))
            {
                throw new ArgumentException($"Duplicate member '{member.NodeId}', or one of its tokens is out of range.", nameof(members));
            }
        }

        var (owners, _) = RingOwners.ComputePartitionOwners(space, sorted);
        var walk = new PreferenceListBuilder(sorted, owners, replicas);
        return new(space, replicas, sorted, [.. Enumerable.Range(0, space.Count).Select(walk.BuildPreferenceList)]);
    }

    /// <summary>Returns the preference list of a partition: its replicas, followed by its fallback members.</summary>
    /// <param name="partition">The partition's zero-based index.</param>
    public PreferenceList PreferenceListOf(int partition) => _preferenceLists[partition];

    private static string DigestOf(Placement placement)
    {
        var text = new StringBuilder();
        foreach (var list in placement._preferenceLists)
        {
            text.AppendJoin(',', list.AllMemberIds).Append('|').Append(list.ReplicaIds.Length).Append('\n');
        }

        return Convert.ToHexStringLower(MD5.HashData(Encoding.UTF8.GetBytes(text.ToString())));
    }
}
