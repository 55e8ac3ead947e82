using DaprDynamo.DaprState.Events;
using Kind = DaprDynamo.DaprState.Events.WorkflowEventKind;

namespace DaprDynamo.DaprState.Workflows;

/// <summary>
/// What an unfinished instance needs once Dapr's scheduler has lost its reminders. A child has its own plan, and an external event brings
/// its own reminder.
/// </summary>
/// <param name="LostSteps">The activities and timers whose result only a reminder would have delivered.</param>
/// <param name="NeedsWaking">False if the instance must stay suspended. The request that resumes it wakes it too.</param>
internal sealed record ResumePlan(IReadOnlyList<WorkflowStep> LostSteps, bool NeedsWaking)
{
    /// <param name="history">The timeline of the whole history.</param>
    /// <param name="inbox">The events that the application has not processed yet.</param>
    internal static ResumePlan Of(WorkflowTimeline history, IReadOnlyList<WorkflowEvent> inbox)
    {
        var delivered = inbox.Where(static next => next.Kind is Kind.TaskCompleted or Kind.TaskFailed)
            .Select(static result => result.TaskId)
            .ToHashSet();
        var lost = history.OpenTasks
            .Where(task => !delivered.Contains(task.Id) && task.Step is { Kind: StepKind.Activity } or { DueAt: not null })
            .Select(static task => task.Step);
        var isSuspended = inbox.LastOrDefault(static next => next.Kind is Kind.Suspended or Kind.Resumed) is { } request
            ? request.Kind == Kind.Suspended
            : history.IsSuspended;
        return new([.. lost], NeedsWaking: !isSuspended || inbox.Any(static next => next.Kind == Kind.TerminationRequested));
    }
}
