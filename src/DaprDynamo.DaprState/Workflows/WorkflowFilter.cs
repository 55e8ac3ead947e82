using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;

namespace DaprDynamo.DaprState.Workflows;

/// <summary>Selects instances. The application and the ID narrow the range of keys. The status and the name need a scan of it.</summary>
public sealed record WorkflowFilter
{
    /// <summary>Null for all applications.</summary>
    public string? AppId { get; init; }

    /// <summary>Null for all namespaces.</summary>
    public string? Namespace { get; init; }

    public string IdPrefix { get; init; } = "";

    /// <summary>Whether the ID must equal <see cref="IdPrefix"/>.</summary>
    public bool IsWholeId { get; init; }

    /// <summary>Text that the workflow's name contains, in any case.</summary>
    public string Name { get; init; } = "";

    /// <summary>Null for any status.</summary>
    public WorkflowStatus? Status { get; init; }

    /// <summary>The statuses that are worth offering as filters.</summary>
    public static IReadOnlyList<WorkflowStatus> Statuses { get; } =
    [
        WorkflowStatus.Running, WorkflowStatus.Completed, WorkflowStatus.Failed, WorkflowStatus.Terminated, WorkflowStatus.Suspended,
        WorkflowStatus.Pending, WorkflowStatus.Stalled, WorkflowStatus.Unreadable,
    ];

    /// <summary>Returns the one of <see cref="Statuses"/> that has this name, in any case; null if there is none.</summary>
    public static WorkflowStatus? ParseStatus(string? name) => Statuses
        .Cast<WorkflowStatus?>()
        .FirstOrDefault(status => string.Equals($"{status}", name, StringComparison.OrdinalIgnoreCase));

    public bool Includes(WorkflowId id)
    {
        var hasId = IsWholeId ? id.InstanceId == IdPrefix : id.InstanceId.StartsWith(IdPrefix, StringComparison.Ordinal);
        return hasId && (AppId is null || AppId == id.App.AppId) && (Namespace is null || Namespace == id.App.Namespace);
    }

    /// <summary>An instance that is either running or suspended matches both, so that no filter hides it.</summary>
    public bool Includes(WorkflowSummary summary)
    {
        var hasStatus = Status is null || Status == summary.Status
            || (summary.Status == WorkflowStatus.Unfinished && Status is WorkflowStatus.Running or WorkflowStatus.Suspended);
        return hasStatus && Includes(summary.Id) && summary.Name.Contains(Name, StringComparison.OrdinalIgnoreCase);
    }
}
