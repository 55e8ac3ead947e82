using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>The filter of the events page. An event must match all conditions that are set.</summary>
/// <param name="Tone">The severity; null for any.</param>
/// <param name="NodeId">A node that the event involves; null for any.</param>
/// <param name="Kind">The category; null for any.</param>
/// <param name="Search">Words that the event's texts must all contain, ignoring case; null for any text.</param>
public sealed record EventFilter(Tone? Tone = null, string? NodeId = null, EventKind? Kind = null, string? Search = null)
{
    /// <summary>The selectable severities and their labels.</summary>
    public static IReadOnlyList<(Tone Tone, string Label)> Severities { get; } =
        [(Shared.Tone.Bad, "Problem"), (Shared.Tone.Warn, "Warning"), (Shared.Tone.Busy, "In progress"), (Shared.Tone.Good, "Done")];

    /// <summary>The selectable categories and their labels.</summary>
    public static IReadOnlyList<(EventKind Kind, string Label)> Kinds { get; } =
        [(EventKind.Change, "Joins and leaves"), (EventKind.Outage, "Incidents and outages"), (EventKind.Hints, "Hints")];

    /// <summary>Whether no condition is set.</summary>
    public bool IsEmpty => this == new EventFilter();

    /// <summary>Creates a filter from query parameters. Invalid values are ignored.</summary>
    public static EventFilter Of(string? severity, string? node, string? kind, string? search = null) => new(
        Severities.Where(candidate => candidate.Label.Equals(severity, StringComparison.OrdinalIgnoreCase))
            .Select(candidate => (Tone?)candidate.Tone)
            .FirstOrDefault(),
        string.IsNullOrWhiteSpace(node) ? null : node.Trim(),
        Enum.TryParse<EventKind>(kind, ignoreCase: true, out var parsedKind) && Enum.IsDefined(parsedKind) ? parsedKind : null,
        string.IsNullOrWhiteSpace(search) ? null : search);

    /// <summary>Converts the filter to query parameters. Conditions that are not set have null values.</summary>
    public IReadOnlyDictionary<string, object?> ToQuery() => new Dictionary<string, object?>(StringComparer.Ordinal)
    {
        ["severity"] = Tone is { } tone ? LabelOf(tone).ToLowerInvariant() : null,
        ["node"] = NodeId,
        ["kind"] = Kind?.ToString().ToLowerInvariant(),
        ["search"] = Search,
    };

    /// <summary>Returns a severity's label.</summary>
    public static string LabelOf(Tone tone) => Severities.FirstOrDefault(candidate => candidate.Tone == tone).Label ?? "";

    /// <summary>Whether an event meets the conditions.</summary>
    public bool Accepts(TimelineEvent timelineEvent)
    {
        return (Tone is null || timelineEvent.Tone == Tone) && (Kind is null || timelineEvent.Kind == Kind)
            && (NodeId is null || timelineEvent.NodeIds.Contains(NodeId))
            && (Search ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries).All(word => Mentions(timelineEvent, word));
    }

    private static bool Mentions(TimelineEvent timelineEvent, string word) => timelineEvent.Steps.Select(step => step.Sentence)
        .Prepend(timelineEvent.Message)
        .Append(timelineEvent.Impact ?? "")
        .Append(LabelOf(timelineEvent.Tone))
        .Append(Kinds.First(known => known.Kind == timelineEvent.Kind).Label)
        .Any(text => text.Contains(word, StringComparison.OrdinalIgnoreCase));
}
