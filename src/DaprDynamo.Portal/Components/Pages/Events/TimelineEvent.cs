using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>The category of a timeline event.</summary>
public enum EventKind
{
    /// <summary>A node joins, leaves, rebalances or is removed.</summary>
    Change,

    /// <summary>A node does not respond to its peers.</summary>
    Outage,

    /// <summary>A node holds hints for another node.</summary>
    Hints,
}

/// <summary>One entry on the events page, which combines all reports of one ring change, outage or hint backlog.</summary>
public sealed record TimelineEvent
{
    /// <summary>An ID that stays the same as more reports are merged into the event.</summary>
    public required long Id { get; init; }

    /// <summary>The event's category.</summary>
    public required EventKind Kind { get; init; }

    /// <summary>The affected node.</summary>
    public required string NodeId { get; init; }

    /// <summary>The node that holds the hints; null for other categories.</summary>
    public string? HintHolderId { get; init; }

    /// <summary>The time of the first report.</summary>
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>The time of the latest report.</summary>
    public required DateTimeOffset UpdatedAt { get; init; }

    /// <summary>The current severity.</summary>
    public required Tone Tone { get; init; }

    /// <summary>The text shown for this timeline event. It is updated as further reports arrive.</summary>
    public required string Message { get; init; }

    /// <summary>The individual reports in chronological order; empty if the event has no steps.</summary>
    public IReadOnlyList<(DateTimeOffset At, string Sentence)> Steps { get; init; } = [];
}
