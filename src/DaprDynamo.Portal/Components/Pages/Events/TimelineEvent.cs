using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>The category of a timeline event.</summary>
public enum EventKind
{
    /// <summary>A node joins, leaves, rebalances, is removed, or restarts as planned.</summary>
    Change,

    /// <summary>An incident that the portal observed, or an outage that only the nodes reported.</summary>
    Outage,

    /// <summary>Nodes hold hints for another node.</summary>
    Hints,
}

/// <summary>One entry of the timeline, which combines all reports of one ring change, incident or hint backlog.</summary>
public sealed record TimelineEvent
{
    // If the verdict was milder for longer than this, the message says for how much of the incident the worst one held.
    private static readonly TimeSpan MaxUnmentionedRest = TimeSpan.FromSeconds(15);

    /// <summary>An ID that stays the same as more reports are merged into the event.</summary>
    public required long Id { get; init; }

    /// <summary>The event's category.</summary>
    public required EventKind Kind { get; init; }

    /// <summary>The affected nodes.</summary>
    public required IReadOnlyList<string> NodeIds { get; init; }

    /// <summary>The time of the first report.</summary>
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>The time of the latest report.</summary>
    public required DateTimeOffset UpdatedAt { get; init; }

    /// <summary>Whether the event is over.</summary>
    public required IncidentState State { get; init; }

    /// <summary>The severity. That of an outage stays the same after its end, so that filters still find it.</summary>
    public required Tone Tone { get; init; }

    /// <summary>The text shown for this timeline event. It is updated as further reports arrive.</summary>
    public required string Message { get; init; }

    /// <summary>What clients noticed, as sentences; null if the portal did not observe the event.</summary>
    public string? Impact { get; init; }

    /// <summary>Whether requests failed or were rejected during the event.</summary>
    public bool HasErrors { get; init; }

    /// <summary>The individual reports in chronological order; empty if the event has no steps.</summary>
    public IReadOnlyList<(DateTimeOffset At, string Sentence)> Steps { get; init; } = [];

    /// <summary>The time by which lists date the event: the start of an outage, otherwise the latest report.</summary>
    public DateTimeOffset ListedAt => Kind == EventKind.Outage ? StartedAt : UpdatedAt;

    internal static TimelineEvent Of(Incident incident)
    {
        var worst = incident.WorstPhase;
        var entry = new TimelineEvent
        {
            Id = incident.Start.UtcTicks + (int)incident.Kind,
            Kind = EventKind.Outage,
            NodeIds = [.. incident.NodeIds.Order(NodePalette.NaturalOrder)],
            StartedAt = incident.Start,
            UpdatedAt = incident.End,
            State = incident.State,
            Tone = incident.Kind == IncidentKind.Outage ? Tone.Bad : Tone.Warn,
            Message = $"{HealthLevels.LabelOf(worst.Level)} {DescribePeriod(incident)}. {worst.Cause}",
            Impact = $"{worst.Impact} {DescribeErrors(incident)}".TrimStart(),
            HasErrors = incident.ErrorCount > 0,
            Steps = [.. incident.Phases.Select(phase => (phase.At, $"{phase.Cause} {phase.Impact}".TrimEnd()))],
        };
        return incident.Phases.Any(phase => !phase.IsPlanned) ? entry : entry with
        {
            Kind = EventKind.Change,
            Tone = incident.State == IncidentState.Ongoing ? Tone.Busy : Tone.Good,
            Message = $"Planned restart of {ProblemText.ListNodes(entry.NodeIds)}, down {DescribePeriod(incident)}.",
        };
    }

    private static string DescribePeriod(Incident incident)
    {
        var total = incident.End - incident.Start;
        var whole = incident.State switch
        {
            IncidentState.Ongoing => $"{Format(total)} so far",
            IncidentState.Ended => Format(total),
            _ => $"at least {Format(total)}",
        };
        var worst = Format(incident.WorstDuration);
        var isPart = total - incident.WorstDuration > MaxUnmentionedRest && worst != Format(total);
        return isPart ? $"for {worst}, during an incident of {whole}" : $"for {whole}";

        static string Format(TimeSpan time) => time.TotalSeconds < 1 ? "a moment" : DisplayFormat.Duration(time.TotalSeconds);
    }

    private static string DescribeErrors(Incident incident)
    {
        var requests = DisplayFormat.Count(incident.ErrorCount, "request");
        return incident switch
        {
            { Kind: IncidentKind.Rejections } => $"Rejected: {requests}.",
            { NodeIds.Count: 0 } => $"Failed: {requests}.",
            _ => $"Failed: {requests}, not counting those sent directly to a node that was down.",
        };
    }
}
