using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Shared;
using static DaprDynamo.Contracts.Telemetry.MembershipChangeKind;

namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>Formats cluster events as sentences for users.</summary>
internal static class EventMessage
{
    internal static string Of(MembershipChangeEvent step) => step.Stage switch
    {
        MembershipChangeStage.Waiting => $"{step.NodeId} is waiting to join.",
        MembershipChangeStage.Copying => DescribeCopying(step),
        MembershipChangeStage.Switched => $"{NameOf(step)} is finishing; the partitions' new owners serve reads.",
        MembershipChangeStage.Completed => $"{DescribeCompletion(step)}{Duration("in", step)}.",
        MembershipChangeStage.Cancelled => $"{NameOf(step)} was cancelled{Duration("after", step)}.",
        MembershipChangeStage.Aborted => $"{NameOf(step)} was aborted{Duration("after", step)}, because it could not continue.",
        MembershipChangeStage.Unrecorded => $"{NameOf(step)} is over, but no node has recorded its outcome.",
        _ => $"{NameOf(step)} has reached a stage that this portal does not know.",
    };

    internal static string Of(MemberEvent member) => member switch
    {
        { IsRemoved: true } => $"{member.NodeId} was removed.",
        { State: MemberState.New } => $"{member.NodeId} is waiting to join.",
        { State: MemberState.Pending } => $"{member.NodeId} is joining.",
        { State: MemberState.Leaving } => $"{member.NodeId} is leaving.",
        { State: MemberState.Left } => $"{member.NodeId} has left.",
        { State: MemberState.Ready, Phase: ChangePhase.None } => $"{member.NodeId} is ready.",
        { State: MemberState.Ready } => $"{member.NodeId} is taking over partitions.",
        _ => $"{member.NodeId} has a state that this portal does not know.",
    };

    internal static string Of(HealthEvent health, string reporterId) =>
        $"{health.NodeId} {(health.IsSuspect ? "is unreachable" : "recovered")} (reported by {reporterId}).";

    private static string NameOf(MembershipChangeEvent step) => step.Change switch
    {
        Join when step.Replaces is { } replacedId => $"The replacement of {replacedId} by {step.NodeId}",
        Join => $"The join of {step.NodeId}",
        Leave => $"The leave of {step.NodeId}",
        Removal => $"The removal of {step.NodeId}",
        Rebalance => $"The rebalance of {step.NodeId}",
        ZoneChange => "The change of zones",
        _ => $"A change of {step.NodeId}",
    };

    private static string DescribeCopying(MembershipChangeEvent step) => step.Change switch
    {
        Join when step.Replaces is { } replacedId => $"{step.NodeId} is replacing {replacedId} and copying its partitions.",
        Join => $"{step.NodeId} is joining and copying its partitions.",
        Leave => $"{step.NodeId} is leaving; other nodes are copying its partitions.",
        Removal => $"{step.NodeId} is being removed; other nodes are copying its partitions.",
        Rebalance => $"{step.NodeId} is copying additional partitions for a rebalance.",
        _ => $"{NameOf(step)} is copying partitions.",
    };

    private static string DescribeCompletion(MembershipChangeEvent step) => step.Change switch
    {
        Creation => $"{step.NodeId} created the cluster",
        Join when step.Replaces is { } replacedId => $"{step.NodeId} replaced {replacedId}",
        Join => $"{step.NodeId} joined",
        Leave => $"{step.NodeId} left",
        Removal => $"{step.NodeId} was removed",
        Rebalance => $"{step.NodeId} rebalanced",
        _ => $"{NameOf(step)} completed",
    };

    private static string Duration(string preposition, MembershipChangeEvent step) => (step.At - step.StartedAt).TotalSeconds switch
    {
        <= 0 => "",
        < 1 => $" {preposition} less than a second",
        var seconds => $" {preposition} {DisplayFormat.Duration(seconds)}",
    };
}
