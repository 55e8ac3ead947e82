namespace DaprDynamo.Core.Ring;

/// <summary>
/// A mutable table of each partition's owner, used to plan token changes. Members are identified by their index in ID order, so the same
/// records always produce the same plan.
/// </summary>
internal sealed class RingOwners
{
    private const int NoOwner = -1;

    private readonly int _replicationFactor;
    private readonly int[] _zoneIndexByMember;
    private readonly int[] _partitionCountByMember;
    private readonly int[] _ownerByPartition;
    private readonly uint[] _ownershipVersionByPartition;

    internal RingOwners(PartitionSpace space, int replicas, IEnumerable<RingMember> members)
    {
        Members = [.. members.OrderBy(member => member.NodeId, StringComparer.Ordinal)];
        _replicationFactor = replicas;
        _partitionCountByMember = new int[Members.Count];
        (_ownerByPartition, _ownershipVersionByPartition) = ComputePartitionOwners(space, Members);
        foreach (var owner in _ownerByPartition.Where(owner => owner != NoOwner))
        {
            _partitionCountByMember[owner]++;
        }

        var zoneNames = Members.Select(member => member.Zone).Distinct(StringComparer.Ordinal).ToList();
        _zoneIndexByMember = [.. Members.Select(member => zoneNames.IndexOf(member.Zone))];
        ZoneCount = zoneNames.Count;
    }

    internal IReadOnlyList<RingMember> Members { get; }

    internal int PartitionCount => _ownerByPartition.Length;

    internal int ZoneCount { get; }

    internal int ZoneOf(int member) => _zoneIndexByMember[member];

    internal int OwnerOf(int partition) => _ownerByPartition[partition];

    internal int PartitionCountOf(int member) => _partitionCountByMember[member];

    internal int IndexOf(string nodeId)
    {
        for (var i = 0; i < Members.Count; i++)
        {
            if (Members[i].NodeId == nodeId)
            {
                return i;
            }
        }

        throw new ArgumentException($"Unknown member '{nodeId}'.", nameof(nodeId));
    }

    internal void Assign(int partition, int member)
    {
        if (_ownerByPartition[partition] != NoOwner)
        {
            _partitionCountByMember[_ownerByPartition[partition]]--;
        }

        _ownerByPartition[partition] = member;
        _partitionCountByMember[member]++;
    }

    /// <summary>
    /// Returns the penalty for assigning a partition to a member that owns other partitions fewer than N positions away. A partition's
    /// replicas are the next N distinct owners on the ring, so a repeated owner pushes replicas onto members further along and skews the
    /// load. A nearby partition of another member in the same zone adds a much smaller penalty.
    /// </summary>
    internal int NearbySameOwnerPenalty(int partition, int member)
    {
        const int sameOwner = 1000;
        const int sameZone = 1;
        var crowding = 0;
        for (var distance = 1; distance < _replicationFactor; distance++)
        {
            foreach (var neighbour in (ReadOnlySpan<int>)[WrapAroundRing(partition + distance), WrapAroundRing(partition - distance)])
            {
                var owner = neighbour == partition ? NoOwner : _ownerByPartition[neighbour];
                if (owner == member)
                {
                    crowding += sameOwner;
                }
                else if (ZoneCount > 1 && owner != NoOwner && _zoneIndexByMember[owner] == _zoneIndexByMember[member])
                {
                    crowding += sameZone;
                }
            }
        }

        return crowding;
    }

    /// <summary>
    /// Returns a copy of the member with one token (ownership claim) for each partition that this table assigns to it. Tokens that the
    /// member already had keep their ownership version. A token for a newly assigned partition gets a version one higher than the previous
    /// owner's, so that it takes precedence.
    /// </summary>
    internal RingMember MemberWithAssignedTokens(int member)
    {
        var own = Members[member].Tokens.ToDictionary(token => token.Partition, token => token.OwnershipVersion);
        return Members[member] with
        {
            Tokens =
            [
                .. Enumerable.Range(0, PartitionCount).Where(partition => _ownerByPartition[partition] == member)
                    .Select(partition => new Token(partition, OwnershipVersionFor(own, partition))),
            ],
        };
    }

    private uint OwnershipVersionFor(Dictionary<int, uint> versionByOwnedPartition, int partition) =>
        versionByOwnedPartition.TryGetValue(partition, out var claim) && claim == _ownershipVersionByPartition[partition]
            ? claim
            : _ownershipVersionByPartition[partition] + 1;

    private int WrapAroundRing(int partition) => ((partition % PartitionCount) + PartitionCount) % PartitionCount;

    /// <summary>
    /// Computes two arrays that are indexed by partition: the index of the member that owns the partition, and the highest ownership
    /// version of any token on that partition. All owners are -1 if no member has a token.
    /// </summary>
    internal static (int[] Owners, uint[] Claims) ComputePartitionOwners(PartitionSpace space, IReadOnlyList<RingMember> members)
    {
        var owners = new int[space.Count];
        var claims = new uint[space.Count];
        Array.Fill(owners, NoOwner);
        for (var member = 0; member < members.Count; member++)
        {
            foreach (var token in members[member].Tokens)
            {
                // If two members have a token for this partition, the token with the higher ownership version wins. On a tie, the member
                // with the lower ID wins, because members are visited in ID order.
                if (owners[token.Partition] == NoOwner || token.OwnershipVersion > claims[token.Partition])
                {
                    owners[token.Partition] = member;
                    claims[token.Partition] = token.OwnershipVersion;
                }
            }
        }

        // Assign each partition without a token to the owner of the preceding token. The ring wraps around, so start with the last token's
        // owner.
        var rangeOwner = owners.LastOrDefault(owner => owner != NoOwner, NoOwner);
        for (var partition = 0; partition < owners.Length; partition++)
        {
            if (owners[partition] != NoOwner)
            {
                rangeOwner = owners[partition];
            }

            owners[partition] = rangeOwner;
        }

        return (owners, claims);
    }
}
