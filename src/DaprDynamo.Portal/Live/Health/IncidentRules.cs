using System.Collections.Immutable;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>Turns a sequence of health evaluations into incidents. The rules do no I/O.</summary>
internal static class IncidentRules
{
    internal const int MaxPhases = 30;

    /// <summary>How many incidents stay in memory. The history has the older ones.</summary>
    internal const int MaxRecentIncidents = 50;

    private const string UnknownCause = "Requests fail, although no node has a known fault";

    // Errors are counted a few seconds after they happen, and in steps, so they count as ongoing for this long after the latest step.
    private static readonly TimeSpan ErrorDelay = TimeSpan.FromSeconds(15);

    /// <summary>Applies one observation. The result is the same instance if no incident has changed.</summary>
    /// <param name="incidents">The recent incidents, in the order of their creation.</param>
    /// <param name="health">The current health.</param>
    /// <param name="errors">The errors of the last minute.</param>
    /// <param name="steps">The recent activity, oldest first.</param>
    /// <param name="now">The time of the observation.</param>
    internal static ImmutableList<Incident> Advance(
        ImmutableList<Incident> incidents, ClusterHealth health, RecentErrors errors, IReadOnlyList<ActivityStep> steps, DateTimeOffset now)
    {
        foreach (var kind in Enum.GetValues<IncidentKind>())
        {
            var latest = incidents.FindLast(incident => incident.Kind == kind);
            var observed = Observe(kind, health, errors, steps, now, after: latest?.End);
            var isNew = observed is not null && (latest is null || observed.From - latest.End > MaxPauseBetween(latest, observed));
            if (latest is not null)
            {
                var next = WithErrorCount(Extend(latest, isNew ? null : observed), steps);
                incidents = next == latest ? incidents : incidents.Replace(latest, next);
            }

            if (isNew)
            {
                var created = new Incident(kind, observed!.From) { CountedUntil = latest?.CountedUntil ?? default };
                incidents = incidents.Add(WithErrorCount(Extend(created, observed), steps));
            }
        }

        return incidents.Count <= MaxRecentIncidents
            ? incidents
            : incidents.Remove(incidents.First(incident => incident.State != IncidentState.Ongoing));
    }

    /// <summary>
    /// Returns the longest pause after which an observation still continues an incident. It is longer for the same problem if the portal
    /// did not see it end, or if a caller with a wrong token may merely have paused.
    /// </summary>
    private static TimeSpan MaxPauseBetween(Incident incident, Observation observed)
    {
        var mayHaveLasted = incident is { Kind: IncidentKind.Rejections } or { State: not IncidentState.Ended };
        var isSameProblem = incident.Phases[^1].Cause == observed.Phase.Cause || observed.NodeIds.Exists(incident.NodeIds.Contains);
        return mayHaveLasted && isSameProblem ? TimeSpan.FromMinutes(5) : TimeSpan.FromSeconds(20);
    }

    private static long CountErrors(IncidentKind kind, ActivityStep step) =>
        step.Sum(counters => kind == IncidentKind.Outage ? counters.AllFailures : counters.Rejected) ?? 0;

    /// <summary>Returns what the health shows of one kind of incident; null if it shows nothing.</summary>
    private static Observation? Observe(
        IncidentKind kind, ClusterHealth health, RecentErrors errors, IReadOnlyList<ActivityStep> steps, DateTimeOffset now,
        DateTimeOffset? after)
    {
        var faults = health.Reasons.Where(reason => reason.Kind is ReasonKind.Fault or ReasonKind.PlannedRestart).ToList();
        if (kind == IncidentKind.Outage && faults.Count > 0)
        {
            var impact = Join(health.Impacts.Select(impact => impact.Headline));
            var phase = new IncidentPhase(now, health.Level, Join(faults.Select(fault => fault.Text)), impact)
            {
                IsPlanned = health.Level == HealthLevel.Degraded && faults.TrueForAll(fault => fault.Kind == ReasonKind.PlannedRestart),
            };
            return new(now, now, IsOngoing: true, phase, [.. faults.SelectMany(fault => fault.NodeIds)]);
        }

        // The errors are those of a whole minute, so the activity must say when they happened.
        var cause = kind == IncidentKind.Outage ? DescribeFailures(health, errors) : errors.DescribeRejections();
        var times = cause is null
            ? []
            : steps.Where(step => now - step.At <= TimeSpan.FromMinutes(1) && CountErrors(kind, step) > 0).Select(step => step.At).ToList();
        if (cause is null || times.Count == 0)
        {
            return null;
        }

        var from = times.FirstOrDefault(at => after is null || at > after, times[^1]);

        // Errors in the step in which a fault ended are the fault's own, and do not keep its incident open.
        var isOngoing = now - times[^1] <= ErrorDelay && (after is null || times[^1] >= after);
        return new(from, times[^1], isOngoing, new IncidentPhase(from, HealthLevel.Degraded, cause, Impact: ""), NodeIds: []);
    }

    /// <summary>Names the nodes that are not ready or lack data, which can cause failures without a fault.</summary>
    /// <returns>Null if requests do not fail repeatedly.</returns>
    private static string? DescribeFailures(ClusterHealth health, RecentErrors errors)
    {
        var causes = health.Reasons.Where(reason => reason.ProblemKind is ClusterProblemKinds.NotServing or ClusterProblemKinds.NoQuorum
            or ClusterProblemKinds.NotReady or ClusterProblemKinds.IncompleteCopies or ClusterProblemKinds.ClusterTimeUnknown);
        return errors.Failures < ProblemLimits.MinRepeatedErrors
            ? null
            : Join(causes.Select(reason => reason.Text).DefaultIfEmpty(UnknownCause));
    }

    private static Incident Extend(Incident incident, Observation? observed)
    {
        var pastState = observed is null && incident.State == IncidentState.Interrupted ? incident.State : IncidentState.Ended;
        var state = observed is { IsOngoing: true } ? IncidentState.Ongoing : pastState;
        var isNews = observed is not null && (observed.To > incident.End || incident.Phases.Count == 0);
        if (!isNews)
        {
            return incident with { State = state };
        }

        var nodeIds = incident.NodeIds.Union(observed!.NodeIds, StringComparer.Ordinal);
        var extended = incident with { End = observed.To, State = state, NodeIds = [.. nodeIds] };
        var isSamePhase = incident.Phases is [.., var last] && last with { At = observed.Phase.At } == observed.Phase;
        return isSamePhase ? extended : extended with { Phases = [.. MakeRoomForPhase(extended), observed.Phase] };
    }

    // A node that fails and recovers all day would add phases without end.
    private static IEnumerable<IncidentPhase> MakeRoomForPhase(Incident incident) => incident.Phases.Count < MaxPhases
        ? incident.Phases
        : incident.Phases.Except([incident.RankPhases().Last(phase => phase != incident.Phases[0])]);

    /// <summary>Adds the errors of the finished steps, including those of one step on either side, because counting lags.</summary>
    private static Incident WithErrorCount(Incident incident, IReadOnlyList<ActivityStep> steps)
    {
        var step = ActivityLog.StepDuration;
        var uncounted = steps.SkipLast(1)
            .Where(it => it.At >= incident.CountedUntil && it.At + step >= incident.Start - step && it.At <= incident.End + step)
            .ToList();
        return uncounted.Count == 0 ? incident : incident with
        {
            ErrorCount = incident.ErrorCount + uncounted.Sum(it => CountErrors(incident.Kind, it)),
            CountedUntil = uncounted[^1].At + step,
        };
    }

    private static string Join(IEnumerable<string> statements) => string.Join(' ', statements.Select(statement => $"{statement}."));

    private sealed record Observation(DateTimeOffset From, DateTimeOffset To, bool IsOngoing, IncidentPhase Phase, List<string> NodeIds);
}
