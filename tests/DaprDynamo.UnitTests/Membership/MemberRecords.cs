using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.UnitTests.Membership;

/// <summary>Holds the member records of a ring, and applies ring changes to them as the members would, without running a cluster.</summary>
internal sealed class MemberRecords(int partitions, int replicas = 3)
{
    private readonly SortedDictionary<string, MemberRecord> _records = new(StringComparer.Ordinal);

    internal PartitionSpace Space { get; } = new(partitions);

    internal int Replicas => replicas;

    internal IReadOnlyCollection<MemberRecord> All => _records.Values;

    internal MemberRecord this[string nodeId] => _records[nodeId];

    internal RingTransition Ring => RingTransition.Of(Space, replicas, All);

    internal IEnumerable<string> Ready =>
        _records.Values.Where(record => record.State == MemberState.Ready).Select(record => record.NodeId);

    internal static MemberRecord NewMemberRecord(string nodeId, string zone = "default") =>
        new(nodeId, new Uri($"http://{nodeId}"), zone, MemberState.New, Incarnation: 1, Version: 1, []);

    internal static MemberRecords Of(int members, int partitions = 64)
    {
        var records = new MemberRecords(partitions);
        records.Put(RingPlans.Bootstrap(records.Space, 3, NewMemberRecord("node-01")));
        for (var number = 2; number <= members; number++)
        {
            records.Join($"node-{number:00}");
        }

        return records;
    }

    internal void Put(MemberRecord record) => _records[record.NodeId] = record;

    internal MemberRecord PlanJoin(string nodeId) => RingPlans.Join(Space, replicas, All, NewMemberRecord(nodeId));

    internal void Join(string nodeId) => ApplyChange(PlanJoin(nodeId));

    internal void Leave(string nodeId) => ApplyChange(RingPlans.Leave(Space, replicas, All, this[nodeId]));

    /// <summary>Applies all phases of a ring change to the member records: start, switch of ownership, and finish.</summary>
    internal void ApplyChange(MemberRecord started)
    {
        Put(started);
        Put(RingPlans.SwitchReadsToNewOwners(this[started.NodeId]));
        Put(RingPlans.FinishRingChange(this[started.NodeId]));
    }
}
