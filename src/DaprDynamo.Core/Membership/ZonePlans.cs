using System.Collections.Immutable;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Membership;

/// <summary>
/// The rules by which a member's setting becomes its zone in the ring.
/// <list type="number">
/// <item>A joining member enters its zone, unless the ring has none.</item>
/// <item>A member whose setting differs from its zone publishes it as <see cref="MemberRecord.ConfiguredZone"/>.</item>
/// <item>A rebalance applies all those settings in one ring change, with a <see cref="ZoneTable"/>.</item>
/// <item>Each member then adopts its entry, which does not change the ring.</item>
/// </list>
/// </summary>
public static class ZonePlans
{
    /// <summary>The zone of a node that has none in its settings.</summary>
    public const string DefaultZone = "default";

    // The Helm chart appends the machine's zone label to this prefix, even if the label is missing.
    private const string UnlabelledZone = "zone-";

    // So many members copy a finished table into their own records. The carrier alone could lose it: with an empty disk, it continues from
    // the record that one seed has, which may be outdated. A copy in every record would grow with the square of the cluster's size.
    private const int TableCopyCount = 3;

    /// <summary>Whether a zone's name says nothing about where a node runs. Placement still treats each such name as a zone.</summary>
    public static bool IsUnset(string zone) => zone is DefaultZone or UnlabelledZone;

    /// <summary>Brings a member's own record up to date with its setting and with the newest table. The ring does not change.</summary>
    /// <param name="records">All member records.</param>
    /// <param name="own">The member's record.</param>
    /// <param name="setting">The zone in the member's settings.</param>
    /// <returns>The next version of the record; null if it is up to date, or the member has left or is being removed.</returns>
    public static MemberRecord? UpdateOwnZone(IReadOnlyCollection<MemberRecord> records, MemberRecord own, string setting)
    {
        var updated = own switch
        {
            { IsRemoved: true } or { IsInCluster: false } => own,
            { State: MemberState.New } => own with { Zone = setting, ConfiguredZone = null },
            _ => WithSetting(AdoptNewestTable(records, own), setting),
        };
        return updated == own ? null : updated.WithNextVersion();
    }

    /// <summary>Returns the record of a member that is about to join, with the zone in which it enters the ring.</summary>
    /// <param name="records">All member records.</param>
    /// <param name="newcomer">The record of the new member.</param>
    /// <param name="replacedZone">The zone of the member that the newcomer replaces; null for none.</param>
    /// <param name="mayStartFirstZone">Whether the newcomer enters its zone even if the ring has none.</param>
    internal static MemberRecord AssignZoneForJoin(
        IReadOnlyCollection<MemberRecord> records, MemberRecord newcomer, string? replacedZone, bool mayStartFirstZone)
    {
        var setting = newcomer.ConfiguredZone ?? newcomer.Zone;
        var ring = RingPlans.RingMembersAfterAllChanges(records);
        var wanted = IsUnset(setting) ? replacedZone ?? setting : setting;

        // As the only member of a second zone, the newcomer would become a replica of every partition.
        var joinsUnzonedMembers = IsUnset(wanted) || (!mayStartFirstZone && ring.All(member => IsUnset(member.Zone)));
        var zone = joinsUnzonedMembers ? FindUnsetZone(ring, replacedZone) ?? wanted : wanted;
        return WithSetting(newcomer with { Zone = zone, ZoneTableNumber = HighestTableNumber(records) }, setting);
    }

    /// <summary>Returns the member record that starts the ring change to the configured zones.</summary>
    /// <returns>Null unless <see cref="PendingZones.CanBeApplied"/>.</returns>
    internal static MemberRecord? ApplyConfiguredZones(IReadOnlyCollection<MemberRecord> records)
    {
        if (!PendingZones.Of(records).CanBeApplied)
        {
            return null;
        }

        // A member that changes the ring without tokens counts as joining.
        var ring = RingPlans.RingMembersAfterAllChanges(records);
        var carrier = ring.Select(member => records.Single(record => record.NodeId == member.NodeId))
            .FirstOrDefault(record => !record.Tokens.IsEmpty);
        return carrier is null ? null : carrier.WithNextRingChangeStep().WithNewChange(ChangeKind.ZoneChange, ChangeStage.Copying) with
        {
            RingChangePhase = ChangePhase.Copying,
            TokensAfterRingChange = carrier.Tokens,
            ZoneTableAfterRingChange = new(HighestTableNumber(records) + 1, ConfiguredZonesOf(ring, records)),
        };
    }

    /// <summary>Returns the zone that each member of a ring is configured with. A member without that setting stays in its zone.</summary>
    internal static ImmutableSortedDictionary<string, string> ConfiguredZonesOf(
        IEnumerable<RingMember> ring, IEnumerable<MemberRecord> records)
    {
        var settings = records.ToDictionary(record => record.NodeId, record => record.ConfiguredZone, StringComparer.Ordinal);
        return ring.ToImmutableSortedDictionary(
            member => member.NodeId, member => settings[member.NodeId] ?? member.Zone, StringComparer.Ordinal);
    }

    /// <summary>Returns the name under which a ring has its members without a zone: the preferred one, or else the most common.</summary>
    /// <returns>Null if all members have a zone.</returns>
    private static string? FindUnsetZone(IEnumerable<RingMember> ring, string? preferred) => ring
        .Where(member => IsUnset(member.Zone))
        .GroupBy(member => member.Zone, StringComparer.Ordinal)
        .OrderByDescending(zone => zone.Key == preferred)
        .ThenByDescending(zone => zone.Count())
        .FirstOrDefault()?.Key;

    private static MemberRecord AdoptNewestTable(IReadOnlyCollection<MemberRecord> records, MemberRecord own)
    {
        if (ZoneTable.NewestIn(records, _ => false) is not { } table || table.ZoneOverriding(own) is not { } zone)
        {
            return own;
        }

        var keepsCopy = table.ZonesByNodeId.Keys.Take(TableCopyCount).Contains(own.NodeId, StringComparer.Ordinal);
        return own with { Zone = zone, ZoneTableNumber = table.Number, ZoneTable = keepsCopy ? table : own.ZoneTable };
    }

    private static MemberRecord WithSetting(MemberRecord member, string setting)
    {
        var isPublished = !IsUnset(setting) && setting != member.Zone;
        return member with { ConfiguredZone = isPublished ? setting : null };
    }

    private static ulong HighestTableNumber(IReadOnlyCollection<MemberRecord> records) =>
        records.Select(record => Math.Max(record.ZoneTableNumber, record.ZoneTable?.Number ?? 0)).DefaultIfEmpty().Max();
}
