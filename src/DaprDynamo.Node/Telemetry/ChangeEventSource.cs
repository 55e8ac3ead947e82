using System.Globalization;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Node.Telemetry;

/// <summary>Turns each step in the members' <see cref="MemberRecord.Changes"/> into one event. Not thread-safe.</summary>
internal sealed class ChangeEventSource
{
    // The steps in each member's record when it was last read.
    private readonly Dictionary<string, List<MembershipChangeEvent>> _reportedByMember = new(StringComparer.Ordinal);

    /// <summary>Returns the events of a member's steps that no earlier call has returned, oldest first.</summary>
    /// <param name="clusterId">Keeps the changes apart from those of an earlier cluster with the same node IDs.</param>
    internal List<MembershipChangeEvent> TakeNew(string? clusterId, MemberRecord member, DateTimeOffset now)
    {
        var reported = _reportedByMember.GetValueOrDefault(member.NodeId, []);
        var steps = member.Changes.SelectMany(change => EventsOf(clusterId, member.NodeId, change)).ToList();
        var vanished = reported.GroupBy(step => step.ChangeId, (_, ofChange) => ofChange.Last())
            .Where(last => last.Stage < MembershipChangeStage.Unrecorded && !steps.Exists(step => step.ChangeId == last.ChangeId));

        _reportedByMember[member.NodeId] = steps;
        var ended = vanished.Select(last => last with { Stage = OutcomeOf(last, member), At = now });
        return [.. ended, .. steps.ExceptBy(reported.Select(KeyOf), KeyOf)];
    }

    /// <summary>Only a removal shows its outcome in the member's state.</summary>
    private static MembershipChangeStage OutcomeOf(MembershipChangeEvent vanished, MemberRecord member) =>
        vanished.Change == MembershipChangeKind.Removal && member is { IsRemoved: true, State: MemberState.Left }
            ? MembershipChangeStage.Completed
            : MembershipChangeStage.Unrecorded;

    private static (string ChangeId, MembershipChangeStage Stage) KeyOf(MembershipChangeEvent step) => (step.ChangeId, step.Stage);

    private static IEnumerable<MembershipChangeEvent> EventsOf(string? clusterId, string nodeId, MembershipChange change)
    {
        var id = string.Create(CultureInfo.InvariantCulture, $"{clusterId}/{nodeId}/{(int)change.Kind}/{change.Number}");
        var kind = ContractEnumMap<ChangeKind, MembershipChangeKind>.Of(change.Kind, MembershipChangeKind.Unknown);
        var startedAt = DateTimeOffset.FromUnixTimeMilliseconds(change.Steps[0].AtMs);
        return
            from step in change.Steps
            let stage = ContractEnumMap<ChangeStage, MembershipChangeStage>.Of(step.Stage, MembershipChangeStage.Unknown)
            select new MembershipChangeEvent(id, nodeId, kind, stage, startedAt)
            {
                At = DateTimeOffset.FromUnixTimeMilliseconds(step.AtMs),
                Replaces = change.ReplacedId,
            };
    }
}
