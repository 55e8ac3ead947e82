using DaprDynamo.DaprState.Events;

namespace DaprDynamo.DaprState.Workflows;

public enum StepKind
{
    Activity,
    Child,
    Timer,

    /// <summary>The pause before an activity or a child is retried.</summary>
    Retry,

    /// <summary>An external event, with the wait for it if the SDK has recorded one.</summary>
    Event,
    SentEvent,
    Suspension,
    Stall,
    Termination,
    UnknownEvent,
    UnreadableEvent,
}

public enum StepState
{
    Open,
    Completed,
    Failed,

    /// <summary>The awaited event did not arrive in time.</summary>
    TimedOut,

    /// <summary>The workflow ended first.</summary>
    Abandoned,
}

/// <summary>A row of a timeline. It holds no payloads: read its events for them.</summary>
/// <param name="FirstEvent">The index in the history of the event that began the step.</param>
public sealed record WorkflowStep(StepKind Kind, string Name, int FirstEvent, DateTimeOffset? StartedAt)
{
    public StepState State { get; init; }

    /// <summary>The index of the event that ended the step; null if no other event has.</summary>
    public int? LastEvent { get; init; }

    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>When a timer fires, or a wait times out; null for never.</summary>
    public DateTimeOffset? DueAt { get; init; }

    public RelatedWorkflow? Child { get; init; }

    /// <summary>Returns up to when the step has lasted so far; null if that is unknown.</summary>
    public DateTimeOffset? LastsUntil(DateTimeOffset now) => State == StepState.Open ? now : EndedAt;
}
