using DaprDynamo.DaprState.Events;
using static System.FormattableString;

namespace DaprDynamo.DaprState.Workflows;

/// <summary>Something that a workflow waits for.</summary>
/// <param name="Text">A noun phrase, such as "activity Charge".</param>
/// <param name="Until">When the wait ends at the latest; null if it has no limit.</param>
public sealed record WorkflowWait(string Text, DateTimeOffset? Until = null);

/// <summary>
/// Says what an instance waits for. Dapr records no cancellation, so a timer or an activity that has lost a race still counts.
/// </summary>
internal static class WaitRules
{
    private const int MaxGroups = 10;

    /// <param name="steps">The steps of the whole history.</param>
    internal static IReadOnlyList<WorkflowWait> Of(WorkflowSummary summary, IReadOnlyList<WorkflowStep> steps) => summary.Status switch
    {
        WorkflowStatus.Pending when summary.Start?.DueAt is { } dueAt => [new("its start time, and then its application", dueAt)],
        WorkflowStatus.Pending => [new("its application to start it")],
        WorkflowStatus.Suspended => [new("a request to resume it")],
        WorkflowStatus.Stalled when summary.Latest is { IsStallBySize: true } =>
            [new("a higher size limit if it will stay below 4 MiB, or else a purge")],
        WorkflowStatus.Stalled => [new($"its application to resolve this: {steps.LastOrDefault(IsStall)?.Name}")],
        WorkflowStatus.Running => OfRunning(summary.InboxLength, steps),
        _ => [],
    };

    private static bool IsStall(WorkflowStep step) => step.Kind == StepKind.Stall;

    private static List<WorkflowWait> OfRunning(int inboxLength, IReadOnlyList<WorkflowStep> steps)
    {
        var groups = steps.Where(step => step.State == StepState.Open).GroupBy(step => (step.Kind, step.Name)).ToList();
        var waits = groups.Take(MaxGroups).Select(group => Describe([.. group])).ToList();
        if (groups.Count > MaxGroups)
        {
            waits.Add(new(Invariant($"{groups.Skip(MaxGroups).Sum(group => group.Count()):N0} more")));
        }

        if (inboxLength > 0)
        {
            waits.Add(new(
                Invariant($"its application to process {inboxLength:N0} new event{(inboxLength == 1 ? "" : "s")}")));
        }

        // A wait for an event can leave no trace: the .NET SDK records only one with a timeout, and the JavaScript SDK none.
        return waits.Count > 0 ? waits : [new("an external event, whose name is not recorded")];
    }

    private static WorkflowWait Describe(List<WorkflowStep> alike)
    {
        var text = $"{WorkflowWording.Of(alike[0].Kind)} {alike[0].Name}".TrimEnd();
        return new(alike.Count == 1 ? text : Invariant($"{text} ({alike.Count:N0} times)"), alike.Min(step => step.DueAt));
    }
}
