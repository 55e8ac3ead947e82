using System.Globalization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>Shows each membership change as one timeline event, with the kind and the outcome that the nodes have recorded.</summary>
internal static class MembershipTimeline
{
    // How long gossip may have taken to bring the last step of a change to a node that reported only states.
    private static readonly TimeSpan MaxReportDelay = TimeSpan.FromMinutes(1);

    /// <param name="oldestFirst">The raw events of all kinds. Any step of a change may be missing or repeated.</param>
    internal static IEnumerable<TimelineEvent> Of(IReadOnlyList<ClusterEvent> oldestFirst)
    {
        var steps = Select<MembershipChangeEvent>(oldestFirst).ToList();
        var latestStarts = steps.GroupBy(step => step.Payload.NodeId)
            .ToDictionary(ofNode => ofNode.Key, ofNode => ofNode.Max(step => step.Payload.StartedAt), StringComparer.Ordinal);
        var transfers = Select<TransferEvent>(oldestFirst).Select(transfer => transfer.Payload).ToLookup(transfer => transfer.NodeId);
        var changes =
            from step in steps
            group step by step.Payload.ChangeId into change
            let nodeId = change.First().Payload.NodeId
            select DescribeChange(change.First().Id, [.. change.Select(step => step.Payload)], latestStarts[nodeId], transfers[nodeId]);
        var stepsByNode = steps.ToLookup(step => step.Payload.NodeId, step => step.Payload);
        var states = Select<MemberEvent>(oldestFirst)
            .Where(report => !stepsByNode[report.Payload.NodeId].Any(step => Explains(step, report.Payload)))
            .GroupBy(report => report.Payload.NodeId)
            .SelectMany(SplitAtPauses)
            .Select(reports => DescribeStates(reports[0].Id, reports.ConvertAll(report => report.Payload)));
        return changes.Concat(states);
    }

    /// <summary>A history from the upgrade to 0.8.0 can hold both the states and the recorded steps of one change.</summary>
    private static bool Explains(MembershipChangeEvent step, MemberEvent report) =>
        report.At >= step.StartedAt && report.At <= step.At + MaxReportDelay;

    /// <summary>Starts a new group when a member's state changes after it has been settled for a while.</summary>
    private static List<List<(long Id, MemberEvent Payload)>> SplitAtPauses(IEnumerable<(long Id, MemberEvent Payload)> reports)
    {
        List<List<(long Id, MemberEvent Payload)>> groups = [];
        MemberEvent? previous = null;
        foreach (var (id, report) in reports)
        {
            var isRepeated = previous is not null && StateOf(previous) == StateOf(report);
            if (previous is null || (!isRepeated && IsSettled(previous) && report.At - previous.At > MaxReportDelay))
            {
                groups.Add([]);
            }

            if (!isRepeated)
            {
                groups[^1].Add((id, report));
                previous = report;
            }
        }

        return groups;

        static (MemberState, ChangePhase, bool) StateOf(MemberEvent report) => (report.State, report.Phase, report.IsRemoved);
    }

    private static bool IsSettled(MemberEvent report) => report is { Phase: ChangePhase.None, State: not MemberState.New };

    private static IEnumerable<(long Id, T Payload)> Select<T>(IEnumerable<ClusterEvent> events)
        where T : TelemetryEvent => events.Where(each => each.Payload is T).Select(each => (each.Id, (T)each.Payload));

    /// <param name="latestStart">When the member's latest change started.</param>
    /// <param name="transfers">The member's progress in copying, oldest first.</param>
    private static TimelineEvent DescribeChange(
        long id, List<MembershipChangeEvent> reported, DateTimeOffset latestStart, IEnumerable<TransferEvent> transfers)
    {
        // A member has one change at a time, so the next one ends a change whose outcome was lost, as with a node that died.
        var last = reported.MaxBy(step => step.Stage)!;
        if (!HasEnded(last) && latestStart > last.StartedAt)
        {
            last = last with { Stage = MembershipChangeStage.Unrecorded, At = latestStart };
        }

        var progress = last.Stage == MembershipChangeStage.Copying
            ? transfers.LastOrDefault(transfer => transfer.At >= last.At && transfer.PartitionsTotal > 0)
            : null;
        var message = EventMessage.Of(last);
        var earlier = reported.Where(step => !HasEnded(step) && step.Stage < last.Stage).DistinctBy(step => step.Stage);
        return new()
        {
            Id = id,
            Kind = EventKind.Change,
            NodeIds = last.Replaces is { } replacedId ? [last.NodeId, replacedId] : [last.NodeId],
            StartedAt = last.StartedAt,
            UpdatedAt = progress?.At ?? last.At,
            State = HasEnded(last) ? IncidentState.Ended : IncidentState.Ongoing,
            Tone = ToneOf(last.Stage),
            Message = progress is null
                ? message
                : string.Create(CultureInfo.InvariantCulture, $"{message[..^1]}: {progress.PartitionsDone} of {progress.PartitionsTotal}."),
            Steps = [.. earlier.OrderBy(step => step.Stage).Append(last).Select(step => (step.At, EventMessage.Of(step)))],
        };
    }

    /// <summary>Portals before 0.8.0 stored only states, which do not say what happened. So this only lists them.</summary>
    private static TimelineEvent DescribeStates(long id, List<MemberEvent> reports)
    {
        var states = reports.Where((report, i) => i == 0 || EventMessage.Of(report) != EventMessage.Of(reports[i - 1])).ToList();
        var last = reports[^1];
        return new()
        {
            Id = id,
            Kind = EventKind.Change,
            NodeIds = [last.NodeId],
            StartedAt = last.At,
            UpdatedAt = last.At,
            State = IncidentState.Ended,
            Tone = IsSettled(last) ? Tone.Good : Tone.Busy,
            Message = EventMessage.Of(last),
            Steps = [.. states.Select(state => (state.At, EventMessage.Of(state)))],
        };
    }

    private static bool HasEnded(MembershipChangeEvent step) => step.Stage >= MembershipChangeStage.Unrecorded;

    private static Tone ToneOf(MembershipChangeStage stage) => stage switch
    {
        MembershipChangeStage.Completed or MembershipChangeStage.Cancelled => Tone.Good,
        MembershipChangeStage.Aborted or MembershipChangeStage.Unrecorded => Tone.Warn,
        _ => Tone.Busy,
    };
}
