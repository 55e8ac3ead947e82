namespace DaprDynamo.DaprState.Events;

/// <summary>The status of a workflow instance. All but the last two are Dapr's.</summary>
public enum WorkflowStatus
{
    Running,
    Completed,
    Failed,
    Terminated,
    Suspended,
    Pending,
    Stalled,
    Canceled,
    ContinuedAsNew,

    /// <summary>Running or suspended. The event that decides it lies further back than a list reads.</summary>
    Unfinished,

    /// <summary>The values that decide the status are missing or corrupt, or hold a status of a later version of Dapr.</summary>
    Unreadable,
}

public enum WorkflowEventKind
{
    /// <summary>The history should have this event, but its key has no value.</summary>
    Missing,
    Corrupt,

    /// <summary>A kind that a later version of Dapr has added.</summary>
    Unknown,

    /// <summary>The application was called with the events that follow. Its actions follow those.</summary>
    TurnStarted,
    TurnEnded,
    Started,
    Ended,
    TerminationRequested,
    Suspended,
    Resumed,
    Stalled,
    ActivityScheduled,
    ChildCreated,
    DetachedChildCreated,
    TimerCreated,

    /// <summary>The timer with which some SDKs record that the workflow waits for an external event.</summary>
    EventAwaited,
    RetryScheduled,
    TaskCompleted,
    TaskFailed,
    EventSent,
    EventRaised,
}

/// <summary>The parts of a history event that are shown. Every text is bounded, although the stored event can have megabytes.</summary>
public sealed record WorkflowEvent(WorkflowEventKind Kind)
{
    /// <summary>The time on the clock of the sidecar that created the event; null if it is absent or invalid.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>The number that an activity, child or timer shares with the event that ends it.</summary>
    public int TaskId { get; init; }

    /// <summary>The name of the workflow, activity, timer or external event; empty if there is none.</summary>
    public string Name { get; init; } = "";

    /// <summary>The input, result or reason; null for none.</summary>
    public Payload? Payload { get; init; }

    public WorkflowFailure? Failure { get; init; }

    /// <summary>When a timer fires, or a delayed workflow starts; null for never, or for immediately.</summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>The child that was created, or the parent of the workflow that has started.</summary>
    public RelatedWorkflow? Related { get; init; }

    /// <summary>The final status, if the workflow has ended.</summary>
    public WorkflowStatus? Status { get; init; }

    /// <summary>Whether this is the first turn after <c>ContinueAsNew</c>, which has replaced the history.</summary>
    public bool FollowsContinueAsNew { get; init; }

    /// <summary>Whether Dapr has stalled the workflow because its history or an activity's input is too large.</summary>
    internal bool IsStallBySize { get; init; }

    public bool IsUnreadable => Kind is WorkflowEventKind.Missing or WorkflowEventKind.Corrupt;
}

/// <summary>A parent or a child.</summary>
/// <param name="AppId">Null if it belongs to the same application.</param>
/// <param name="Namespace">Null if it is in the same namespace.</param>
public sealed record RelatedWorkflow(string InstanceId, string? AppId, string? Namespace);

/// <summary>The exception of a workflow or an activity.</summary>
/// <param name="Cause">The inner exception; null for none.</param>
public sealed record WorkflowFailure(string Type, Payload Message, Payload? StackTrace, WorkflowFailure? Cause);

/// <summary>Text that an application has supplied, usually JSON, or the start of it.</summary>
/// <param name="Length">The length of the whole text, in UTF-16 code units.</param>
public sealed record Payload(string Text, int Length)
{
    public bool IsTruncated => Text.Length < Length;

    /// <summary>Keeps up to <paramref name="maxLength"/> code units, and never half of a surrogate pair.</summary>
    /// <returns>Null if the text is null.</returns>
    internal static Payload? Of(string? text, int maxLength)
    {
        if (text is null || text.Length <= maxLength)
        {
            return text is null ? null : new(text, text.Length);
        }

        var splitsPair = maxLength > 0 && char.IsLowSurrogate(text[maxLength]);
        return new(text[..(splitsPair ? maxLength - 1 : maxLength)], text.Length);
    }

    /// <summary>Returns the text, with an ellipsis if it is truncated.</summary>
    public override string ToString() => IsTruncated ? $"{Text}…" : Text;
}
