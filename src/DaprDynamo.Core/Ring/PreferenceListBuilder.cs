using System.Collections.Immutable;

namespace DaprDynamo.Core.Ring;

/// <summary>Builds a partition's preference list by walking the ring clockwise from that partition.</summary>
internal sealed class PreferenceListBuilder(ImmutableArray<RingMember> members, int[] owners, int replicas)
{
    private readonly int _zoneCount = members.Select(member => member.Zone).Distinct(StringComparer.Ordinal).Count();

    internal PreferenceList BuildPreferenceList(int partition)
    {
        var clockwise = MembersClockwiseFrom(partition);
        var primaries = Math.Min(replicas, clockwise.Count);
        var walk = _zoneCount > 1 ? SpreadOverZones(clockwise, primaries) : clockwise;
        return new PreferenceList([.. walk.Select(member => members[member].NodeId)], primaries);
    }

    /// <summary>
    /// Returns the indexes of all members, in the order in which a clockwise walk from the partition first meets them. Members that own no
    /// partition come last.
    /// </summary>
    private List<int> MembersClockwiseFrom(int partition)
    {
        var clockwise = new List<int>(members.Length);
        var seen = new bool[members.Length];
        for (var step = 0; step < owners.Length && clockwise.Count < members.Length; step++)
        {
            var owner = owners[(partition + step) % owners.Length];
            if (owner >= 0 && !seen[owner])
            {
                seen[owner] = true;
                clockwise.Add(owner);
            }
        }

        for (var member = 0; clockwise.Count < members.Length; member++)
        {
            if (!seen[member])
            {
                clockwise.Add(member);
            }
        }

        return clockwise;
    }

    /// <summary>
    /// Reorders the members so that the replicas are in different zones where possible. It moves the first member of each zone to the
    /// front, until all replicas are chosen or every zone is used.
    /// </summary>
    private List<int> SpreadOverZones(List<int> clockwise, int replicaCount)
    {
        var zones = new HashSet<string>(StringComparer.Ordinal);
        var first = new List<int>(clockwise.Count);
        foreach (var member in clockwise)
        {
            if (first.Count < replicaCount && zones.Add(members[member].Zone))
            {
                first.Add(member);
            }
        }

        first.AddRange(clockwise.Except(first));
        return first;
    }
}
