using DaprDynamo.DaprState.Events;
using Kind = DaprDynamo.DaprState.Events.WorkflowEventKind;

namespace DaprDynamo.DaprState.Workflows;

/// <summary>
/// Derives the status that Dapr's API reports from the end of a history. Dapr stores no status, and replays all events for it. A suspended
/// workflow still records incoming events, but takes no action. So the latest turn in which it acted, or was suspended or resumed, decides.
/// </summary>
internal static class StatusRules
{
    /// <param name="newestFirst">The latest events.</param>
    /// <param name="isWholeHistory">Whether they reach back to the first event.</param>
    /// <returns>Null if earlier events are needed.</returns>
    internal static WorkflowStatus? Decide(IReadOnlyList<WorkflowEvent> newestFirst, bool isWholeHistory)
    {
        if (newestFirst is [{ Kind: Kind.Stalled }, ..])
        {
            return WorkflowStatus.Stalled;
        }

        var hasActed = false;
        foreach (var entry in newestFirst)
        {
            switch (entry.Kind)
            {
                case Kind.Ended:
                    return entry.Status;
                case Kind.Missing or Kind.Corrupt:
                    return WorkflowStatus.Unreadable;
                case Kind.Suspended:
                    return WorkflowStatus.Suspended;
                case Kind.Resumed or Kind.Started:
                    return WorkflowStatus.Running;
                case Kind.ActivityScheduled or Kind.ChildCreated or Kind.DetachedChildCreated or Kind.EventSent
                    or Kind.TimerCreated or Kind.EventAwaited or Kind.RetryScheduled:
                    hasActed = true;
                    break;
                case Kind.TurnStarted when hasActed:
                    return WorkflowStatus.Running;
            }
        }

        return isWholeHistory ? WorkflowStatus.Pending : null;
    }
}
