using System.Text.Json;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Node.Telemetry;

/// <summary>Converts the engine's trace of an operation to the public API's <see cref="RequestEvent"/>.</summary>
internal static class RequestEventFactory
{
    private const int MaxVersionsTextLength = 200;

    /// <summary>Creates the event for a completed operation. Replica calls are added later, because some may still be in flight.</summary>
    internal static RequestEvent Of(OperationTrace trace, string nodeId, string? traceId)
    {
        // An operation that threw or was cancelled has no result, so use an empty one that names this node as coordinator.
        var result = trace.Result ?? new OperationResult(OperationStatus.Failed, nodeId, OperationEffect.Unknown);
        var outcome = RequestOutcome.Of(trace);
        var isDecided = trace.Operation.IsLinearizable || result.IsOrdered;
        var hasMissedQuorum = result.Status == OperationStatus.QuorumNotReached;
        return new RequestEvent
        {
            At = trace.StartedAt,
            TraceId = traceId,
            Verb = ExecutedOperation.VerbOf(trace.Operation),
            IsDecided = isDecided,
            IsTransaction = trace.IsTransaction,
            Key = trace.Operation.Key.ToString(),
            Status = outcome.Status,
            IsFailure = outcome.IsFailure,
            DurationMs = trace.Duration.TotalMilliseconds,
            Coordinator = result.Coordinator,
            IsForwarded = trace.IsForwarded,

            // Paxos needs a majority even if the request's own quorum is smaller, as that of a transaction's step is.
            Needed = Math.Max(result.RequiredResponses, hasMissedQuorum && isDecided ? Majority.Of(result.ReplicaCount) : 0),
            Replicas = result.ReplicaCount,
            Answered = result.Responders,
            Unresponsive = result.UnresponsiveIds.IsEmpty ? null : result.UnresponsiveIds,
            MayTakeEffect = hasMissedQuorum && trace.Operation is not ReadKey ? result.Effect != OperationEffect.None : null,
            Siblings = result.Versions.Siblings.Length,
            Calls = [],
            HasCallsNoted = trace.Calls is { IsRecording: true },
        };
    }

    /// <summary>Returns a copy of the event with the current state of its replica calls.</summary>
    internal static RequestEvent WithReplicaCalls(this RequestEvent request, TracedCalls calls)
    {
        var current = calls.Current;
        return request with
        {
            Calls = [.. current.Select(Of)],
            QuorumMs = request.IsTransaction ? null : QuorumMsOf(request, current),
            QueuedMs = calls.QueuedFor?.TotalMilliseconds,
            BatchedWith = calls.BatchedWith,
        };
    }

    private static double? QuorumMsOf(RequestEvent request, IReadOnlyList<TracedCall> calls)
    {
        var quorumMs = TimeToQuorumMs(QuorumCallsOf(calls, request.DurationMs), request.Needed);
        if (quorumMs <= request.DurationMs)
        {
            return quorumMs;
        }

        // A write that every replica has accepted is acknowledged without waiting for its commit.
        var awaited = calls.Where(call => call.Phase != PaxosPhase.Commit).ToList();
        return request.IsFailure ? null : TimeToQuorumMs(QuorumCallsOf(awaited, request.DurationMs), request.Needed);
    }

    /// <summary>Returns the calls whose responses count towards the quorum that the client waited for.</summary>
    private static List<TracedCall> QuorumCallsOf(IReadOnlyList<TracedCall> calls, double durationMs)
    {
        // Every Paxos round has its own quorum. Use the last round that started before the response. A round calls each member once.
        var beforeResponse = calls.Where(call => call.Start.TotalMilliseconds <= durationMs).ToList();
        if (beforeResponse is [.., { Phase: { } phase }])
        {
            return [.. Enumerable.Reverse(beforeResponse).TakeWhile(call => call.Phase == phase).DistinctBy(call => call.NodeId)];
        }

        // Select only the calls that store the write, on a replica or as a hint. A write may first read the versions that it replaces, but
        // those calls do not count towards its quorum.
        var writes = calls.Where(call => call.Kind is CallKind.Write or CallKind.Hint).ToList();
        return writes.Count > 0 ? writes : [.. calls.Where(call => call.Kind == CallKind.Read)];
    }

    /// <summary>Returns the milliseconds from the operation's start until its quorum was reached; null if it was not reached.</summary>
    private static double? TimeToQuorumMs(List<TracedCall> quorumCalls, int needed)
    {
        var responseTimesMs = quorumCalls.Where(call => call is { Duration: not null, HasResponse: true, Failure: null })
            .Select(call => (call.Start + call.Duration!.Value).TotalMilliseconds)
            .Order()
            .ToList();
        return needed >= 1 && responseTimesMs.Count >= needed ? responseTimesMs[needed - 1] : null;
    }

    private static RequestCall Of(TracedCall call) => new(
        call.NodeId,
        ContractEnumMap<CallKind, RequestCallKind>.Of(call.Kind, RequestCallKind.Unknown),
        call.FallbackForId,
        call.IsHedge,
        call.Start.TotalMilliseconds,
        call.Duration?.TotalMilliseconds,
        OutcomeOf(call),
        call.SiblingCount,
        call.CausalContext is { } known ? Truncate(known.ToString()) : null)
    {
        Phase = (call.Phase?.ToString() ?? call.Step?.ToString()) is { } phase ? JsonNamingPolicy.CamelCase.ConvertName(phase) : null,
    };

    private static RequestCallOutcome? OutcomeOf(TracedCall call) => call switch
    {
        { Duration: null } => null,
        { Failure: { } failure } => ContractEnumMap<PeerFailureKind, RequestCallOutcome>.Of(failure, RequestCallOutcome.Unknown),
        { HasResponse: true } => RequestCallOutcome.Ok,
        _ => RequestCallOutcome.GivenUp,
    };

    private static string Truncate(string text) => text.Length <= MaxVersionsTextLength ? text : text[..MaxVersionsTextLength] + "…";
}
