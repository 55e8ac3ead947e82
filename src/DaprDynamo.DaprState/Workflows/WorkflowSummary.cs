using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;

namespace DaprDynamo.DaprState.Workflows;

/// <summary>What the first and the last events say about an instance.</summary>
public sealed record WorkflowSummary(WorkflowId Id, WorkflowStatus Status)
{
    /// <summary>The event with the name, input and parent; null if it is unreadable.</summary>
    public WorkflowEvent? Start { get; init; }

    /// <summary>The event with the output or failure; null until the workflow has ended.</summary>
    public WorkflowEvent? End { get; init; }

    /// <summary>Whether the workflow has continued as new. Its start and history are then those of the current execution.</summary>
    public bool HasContinuedAsNew { get; init; }

    public int HistoryLength => Lengths?.History ?? 0;

    /// <summary>The number of events that the application has not processed yet.</summary>
    public int InboxLength => Lengths?.Inbox ?? 0;

    /// <summary>The last event of the history; null if there is none.</summary>
    internal WorkflowEvent? Latest { get; init; }

    /// <summary>Null if the metadata is unreadable, or new executions kept overtaking the read.</summary>
    internal WorkflowLengths? Lengths { get; init; }

    /// <summary>Null if the history is empty.</summary>
    internal ExecutionId? Execution { get; init; }

    /// <summary>While the metadata key has this ETag, the summary is current. Null without <see cref="Lengths"/>.</summary>
    internal string? MetadataETag { get; init; }

    /// <summary>Why the instance cannot be unpacked; null if it can.</summary>
    internal string? Problem { get; init; }

    public string Name => Start?.Name ?? "";

    public DateTimeOffset? StartedAt => Start?.At;

    public WorkflowId? Parent => Start?.Related is { } parent ? Resolve(parent) : null;

    public bool IsInProgress => End is null && Status != WorkflowStatus.Unreadable;

    /// <summary>Returns the time from the start to the end, or to now while the workflow is in progress; null if it is unknown.</summary>
    public TimeSpan? DurationAt(DateTimeOffset now) =>
        (IsInProgress ? now : End?.At) - StartedAt is { } duration ? TimeSpan.FromTicks(Math.Max(0, duration.Ticks)) : null;

    public WorkflowId Resolve(RelatedWorkflow related) =>
        new(new(related.AppId ?? Id.App.AppId, related.Namespace ?? Id.App.Namespace), related.InstanceId);
}
