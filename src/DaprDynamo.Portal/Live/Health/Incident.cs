using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>What an incident is about. Incidents of different kinds can overlap.</summary>
public enum IncidentKind
{
    /// <summary>Nodes had faults, or requests failed.</summary>
    Outage,

    /// <summary>Requests were rejected.</summary>
    Rejections,
}

/// <summary>Whether an incident is over.</summary>
public enum IncidentState
{
    /// <summary>It has not ended yet.</summary>
    Ongoing,

    /// <summary>The portal saw it end.</summary>
    Ended,

    /// <summary>The portal stopped during the incident, so its end is unknown.</summary>
    Interrupted,
}

/// <summary>A part of an incident in which the verdict and the cause stayed the same.</summary>
/// <param name="At">When the phase began.</param>
/// <param name="Level">The cluster's health.</param>
/// <param name="Cause">The reasons, as sentences in the present tense.</param>
/// <param name="Impact">What failed, as sentences in the present tense; empty if the portal knew of nothing.</param>
public sealed record IncidentPhase(DateTimeOffset At, HealthLevel Level, string Cause, string Impact)
{
    /// <summary>Whether the only cause was a rolling restart, and nothing failed because of it.</summary>
    public bool IsPlanned { get; init; }
}

/// <summary>
/// One period in which the cluster's health showed a fault or repeated errors. The portal observes it itself, because nodes that are all
/// down report nothing. The times come from the portal's clock.
/// </summary>
/// <param name="Kind">What the incident is about.</param>
/// <param name="Start">When the portal first observed it.</param>
public sealed record Incident(IncidentKind Kind, DateTimeOffset Start)
{
    /// <summary>When the portal last observed the incident.</summary>
    public DateTimeOffset End { get; init; } = Start;

    /// <summary>Whether the incident is over.</summary>
    public IncidentState State { get; init; }

    /// <summary>The nodes that had a fault at any time during the incident.</summary>
    public IReadOnlyList<string> NodeIds { get; init; } = [];

    /// <summary>The phases, oldest first. Never empty.</summary>
    public IReadOnlyList<IncidentPhase> Phases { get; init; } = [];

    /// <summary>The number of requests that failed, or for <see cref="IncidentKind.Rejections"/> were rejected.</summary>
    public long ErrorCount { get; init; }

    /// <summary>The end of the last step of activity that <see cref="ErrorCount"/> includes.</summary>
    public DateTimeOffset CountedUntil { get; init; }

    /// <summary>The phase that describes the incident best: the longest of those with the worst verdict.</summary>
    public IncidentPhase WorstPhase => RankPhases().First();

    /// <summary>How long the verdict of <see cref="WorstPhase"/> held.</summary>
    public TimeSpan WorstDuration
    {
        get
        {
            var worstLevel = Phases.Max(phase => phase.Level);
            return TimeSpan.FromTicks(MeasurePhases().Where(entry => entry.Phase.Level == worstLevel).Sum(entry => entry.Length.Ticks));
        }
    }

    /// <summary>Returns the incident as it was known at an earlier time. The number of errors at that time is not stored.</summary>
    internal Incident AsOf(DateTimeOffset at) => End <= at ? this : this with
    {
        End = at,
        State = IncidentState.Ongoing,
        Phases = [Phases[0], .. Phases.Skip(1).Where(phase => phase.At <= at)],
        ErrorCount = 0,
    };

    /// <summary>Returns the phases, the most significant first.</summary>
    internal IEnumerable<IncidentPhase> RankPhases() => MeasurePhases()
        .OrderByDescending(entry => (entry.Phase.Level, !entry.Phase.IsPlanned, entry.Length))
        .Select(entry => entry.Phase);

    private IEnumerable<(IncidentPhase Phase, TimeSpan Length)> MeasurePhases() =>
        Phases.Select((phase, index) => (phase, (index + 1 < Phases.Count ? Phases[index + 1].At : End) - phase.At));
}
