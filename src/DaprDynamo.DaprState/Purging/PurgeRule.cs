using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Workflows;

namespace DaprDynamo.DaprState.Purging;

/// <summary>Whether a purge removes an instance, or why it does not.</summary>
public enum PurgeVerdict
{
    Remove,

    /// <summary>Its status or age is not one that the rule selects.</summary>
    NotSelected,

    NotEnded,

    Unreadable,

    /// <summary>It is too large to load, but so recent that a sidecar may still run it from memory.</summary>
    MayBeRunning,

    /// <summary>It was selected, but was saved, restarted or purged before it could be removed.</summary>
    Changed,

    /// <summary>A child, or a child's descendant, has not ended.</summary>
    DescendantNotEnded,

    /// <summary>A descendant is unreadable, or belongs to an application whose instances may be elsewhere.</summary>
    DescendantUnknown,
}

/// <summary>Selects the instances that a purge removes.</summary>
/// <param name="Status">Null for any.</param>
/// <param name="MinAge">The time that must have passed since the last event; null for none.</param>
/// <param name="SelectsTooLarge">Also selects an unfinished instance that is stalled by its size, or cannot be loaded.</param>
public sealed record PurgeRule(WorkflowStatus? Status, TimeSpan? MinAge, bool SelectsTooLarge)
{
    /// <summary>How long an unfinished instance that is too large, but not stalled, must have been without an event.</summary>
    public static readonly TimeSpan MinIdleTime = TimeSpan.FromMinutes(10);

    public static IReadOnlyList<WorkflowStatus> EndedStatuses { get; } =
        [WorkflowStatus.Completed, WorkflowStatus.Failed, WorkflowStatus.Terminated, WorkflowStatus.Canceled];

    /// <param name="exceedsLoadLimit">Matters only with <see cref="SelectsTooLarge"/>, for an instance that has not ended.</param>
    internal PurgeVerdict Judge(WorkflowSummary summary, bool exceedsLoadLimit, DateTimeOffset now)
    {
        var age = now - (summary.End ?? summary.Latest ?? summary.Start)?.At;
        var isSelected = (Status is null || Status == summary.Status) && (MinAge is null || age >= MinAge);
        return summary switch
        {
            _ when !isSelected => PurgeVerdict.NotSelected,
            { Status: WorkflowStatus.Unreadable } => PurgeVerdict.Unreadable,
            _ when EndedStatuses.Contains(summary.Status) => PurgeVerdict.Remove,
            { Latest.IsStallBySize: true } when SelectsTooLarge => PurgeVerdict.Remove,
            _ when SelectsTooLarge && exceedsLoadLimit => age >= MinIdleTime ? PurgeVerdict.Remove : PurgeVerdict.MayBeRunning,
            _ => PurgeVerdict.NotEnded,
        };
    }
}
