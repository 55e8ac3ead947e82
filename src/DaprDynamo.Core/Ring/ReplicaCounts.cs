namespace DaprDynamo.Core.Ring;

/// <summary>
/// Counts the partitions that each member stores while tokens move. It picks the same replicas as <see cref="PreferenceListBuilder"/>, but
/// a move recomputes only the few partitions whose walk passes the token, so that a plan can try every move.
/// </summary>
internal sealed class ReplicaCounts
{
    private readonly RingOwners _ring;
    private readonly int _replicaCount;
    private readonly int _zonesPerPartition;
    private readonly int[] _countByMember;
    private readonly int[] _replicasByPartition;
    private readonly int[] _walkLengthByPartition;

    /// <param name="ring">A ring in which every partition has an owner. Change it only through <see cref="Assign"/>.</param>
    /// <param name="replicas">The replication factor, N.</param>
    internal ReplicaCounts(RingOwners ring, int replicas)
    {
        _ring = ring;
        _replicaCount = Math.Min(replicas, ring.Members.Count);
        _zonesPerPartition = Math.Min(_replicaCount, ring.ZoneCount);
        _countByMember = new int[ring.Members.Count];
        _replicasByPartition = new int[ring.PartitionCount * _replicaCount];
        _walkLengthByPartition = new int[ring.PartitionCount];
        for (var partition = 0; partition < ring.PartitionCount; partition++)
        {
            PickReplicas(partition);
            AddToCounts(partition, 1);
        }
    }

    /// <summary>The sum of the squares of all counts, which is lowest when the counts are equal.</summary>
    internal long SumOfSquares { get; private set; }

    internal int CountOf(int member) => _countByMember[member];

    internal void Assign(int partition, int member)
    {
        _ring.Assign(partition, member);

        // A walk that starts earlier never ends later, so the first walk that ends before the token is the last to check.
        for (var distance = 0; distance < _ring.PartitionCount; distance++)
        {
            var start = (partition - distance + _ring.PartitionCount) % _ring.PartitionCount;
            if (_walkLengthByPartition[start] <= distance)
            {
                return;
            }

            AddToCounts(start, -1);
            PickReplicas(start);
            AddToCounts(start, 1);
        }
    }

    private Span<int> ReplicasOf(int partition) => _replicasByPartition.AsSpan(partition * _replicaCount, _replicaCount);

    private void AddToCounts(int partition, int change)
    {
        foreach (var member in ReplicasOf(partition))
        {
            SumOfSquares += (2L * _countByMember[member] * change) + 1;
            _countByMember[member] += change;
        }
    }

    /// <summary>Picks the first member of each zone, and fills the places that no zone needs with the first other members.</summary>
    private void PickReplicas(int partition)
    {
        var replicas = ReplicasOf(partition);
        var pickedCount = 0;
        var zoneCount = 0;
        var step = 0;
        for (; pickedCount < _replicaCount; step++)
        {
            // After one round, the walk continues with the members that own no partition.
            var member = step < _ring.PartitionCount
                ? _ring.OwnerOf((partition + step) % _ring.PartitionCount)
                : step - _ring.PartitionCount;
            var picked = replicas[..pickedCount];
            var isInNewZone = !ContainsZone(picked, _ring.ZoneOf(member));
            var hasSparePlace = pickedCount - zoneCount < _replicaCount - _zonesPerPartition;
            if (isInNewZone || (hasSparePlace && !picked.Contains(member)))
            {
                replicas[pickedCount] = member;
                pickedCount++;
                zoneCount += isInNewZone ? 1 : 0;
            }
        }

        _walkLengthByPartition[partition] = step;
    }

    private bool ContainsZone(ReadOnlySpan<int> members, int zone)
    {
        foreach (var member in members)
        {
            if (_ring.ZoneOf(member) == zone)
            {
                return true;
            }
        }

        return false;
    }
}
