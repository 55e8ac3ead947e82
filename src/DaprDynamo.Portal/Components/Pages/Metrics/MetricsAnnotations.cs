using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Charts;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>Selects what the charts mark: the starts and ends of outages and ring changes, and the times with missing counts.</summary>
internal static class MetricsAnnotations
{
    /// <summary>Creates the annotations of a time range.</summary>
    /// <param name="events">The events in the range.</param>
    /// <param name="unknownIntervals">The intervals with missing counts that overlap the range.</param>
    /// <param name="from">The start of the range.</param>
    internal static ChartAnnotations Of(
        IReadOnlyList<ClusterEvent> events, IReadOnlyList<UnknownInterval> unknownIntervals, DateTimeOffset from)
    {
        var gapMarkers = unknownIntervals.Select(
            interval => new ChartMarker(interval.From < from ? from : interval.From, Tone.Unknown, Describe(interval)));
        return new([.. MarkEvents(events), .. gapMarkers], [.. unknownIntervals.Select(gap => new ChartGap(gap.From, gap.To))]);
    }

    private static string Describe(UnknownInterval interval) => interval.IsOpen
        ? $"{interval.NodeId} last reported its counts. Later ones are unknown."
        : $"{interval.NodeId} stopped or became unreachable before it reported its counts.";

    private static IEnumerable<ChartMarker> MarkEvents(IReadOnlyList<ClusterEvent> events)
    {
        // Every peer reports the same outage and the same recovery, so mark only the first report of each.
        var isSuspectByNode = new Dictionary<string, bool>(StringComparer.Ordinal);
        var changingNodeIds = new HashSet<string>(StringComparer.Ordinal);
        foreach (var clusterEvent in events.OrderBy(clusterEvent => clusterEvent.Payload.At).WithoutFalseRecoveries())
        {
            if (clusterEvent.Payload is HealthEvent health)
            {
                var isRepeated = isSuspectByNode.TryGetValue(health.NodeId, out var wasSuspect) && wasSuspect == health.IsSuspect;
                isSuspectByNode[health.NodeId] = health.IsSuspect;
                if (!isRepeated)
                {
                    yield return health.IsSuspect
                        ? new(health.At, Tone.Bad, $"{health.NodeId} stopped responding.")
                        : new(health.At, Tone.Good, $"{health.NodeId} is reachable again.");
                }
            }
            else if (clusterEvent.Payload is MemberEvent member)
            {
                // A node that starts reports every member as ready. That is an event only for a member whose change was in progress.
                var isReady = member is { IsRemoved: false, State: MemberState.Ready, Phase: ChangePhase.None };
                var wasChanging = changingNodeIds.Remove(member.NodeId);
                if (!isReady)
                {
                    changingNodeIds.Add(member.NodeId);
                }

                if ((wasChanging || !isReady) && ToneOf(member) is { } tone)
                {
                    yield return new(member.At, tone, EventMessage.Format(clusterEvent)!);
                }
            }
        }
    }

    /// <summary>Returns the severity of a ring change's first or last step; null for the steps between them.</summary>
    private static Tone? ToneOf(MemberEvent member) => member switch
    {
        { IsRemoved: true } or { State: MemberState.Left } or { State: MemberState.Ready, Phase: ChangePhase.None } => Tone.Good,
        { State: MemberState.New } or { Phase: ChangePhase.Switched } => null,
        _ => Tone.Busy,
    };
}
