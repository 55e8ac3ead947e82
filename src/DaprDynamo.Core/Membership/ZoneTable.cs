using System.Collections.Immutable;

namespace DaprDynamo.Core.Membership;

/// <summary>
/// The zones of all members of the ring. One member's record carries the table through a ring change, so all zones change in one step. If
/// they changed one by one, the first member of a new zone would become a replica of every partition.
/// <para>
/// A finished table overrides the <see cref="MemberRecord.Zone"/> of every record with a lower <see cref="MemberRecord.ZoneTableNumber"/>.
/// A record drops its table only for a newer one, because a member that is down, wiped or restored may need it at any later time.
/// </para>
/// </summary>
/// <param name="Number">Higher than the number of every earlier table that took effect.</param>
/// <param name="ZonesByNodeId">The zone of each member.</param>
public sealed record ZoneTable(ulong Number, ImmutableSortedDictionary<string, string> ZonesByNodeId)
{
    /// <summary>Returns the table that is in effect if the selected ring changes are treated as finished; null if there is none.</summary>
    internal static ZoneTable? NewestIn(IEnumerable<MemberRecord> records, Func<MemberRecord, bool> isChangeApplied) => records
        .Select(record => (record.NodeId, Table: TableOf(record, isChangeApplied)))
        .Where(carrier => carrier.Table is not null)
        .OrderByDescending(carrier => carrier.Table!.Number)
        .ThenBy(carrier => carrier.NodeId, StringComparer.Ordinal)
        .FirstOrDefault().Table;

    /// <summary>Returns the zone that this table gives a member; null if the member has adopted the table, or has joined since.</summary>
    internal string? ZoneOverriding(MemberRecord member) =>
        Number > member.ZoneTableNumber ? ZonesByNodeId.GetValueOrDefault(member.NodeId) : null;

    private static ZoneTable? TableOf(MemberRecord record, Func<MemberRecord, bool> isChangeApplied) =>
        record is { RingChangePhase: not ChangePhase.None, ZoneTableAfterRingChange: { } next } && isChangeApplied(record)
            ? next
            : record.ZoneTable;
}
