using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Text;
using DaprDynamo.HttpApi.Health;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;
using static DaprDynamo.Contracts.Admin.ProblemSeverity;
using static DaprDynamo.HttpApi.Health.ProblemFactory;
using static DaprDynamo.HttpApi.Health.ProblemText;

namespace DaprDynamo.Node.Health;

/// <summary>
/// Finds what went wrong recently with the requests that a node received, and with its log. Clients spread their requests, so errors count
/// as repeated if they are so in the whole cluster.
/// </summary>
internal static class ActivityRules
{
    internal const double SlowRequestMs = 500;

    private const double ToleratedShare = 0.01;

    // A single large batch counts as many slow requests.
    private const int SustainedMinutes = 5;

    internal static IEnumerable<ClusterProblem> List(NodeFacts facts)
    {
        ClusterProblem?[] problems = facts.Minutes is [var last, ..]
            ? [FindFailures(facts, last), FindRejections(facts, last), FindSlowRequests(facts, last), FindDroppedLogEvents(facts)]
            : [];
        return problems.OfType<ClusterProblem>();
    }

    private static bool IsRepeated(long errorCount) => errorCount >= ProblemLimits.MinRepeatedErrors;

    private static bool OftenFails(ActivityCounts minute) =>
        IsRepeated(minute.Failures) && minute.Failures > ToleratedShare * minute.Requests;

    private static bool IsSlow(ActivityCounts minute) => minute.SlowRequests > ToleratedShare * minute.Requests;

    private static ClusterProblem? FindFailures(NodeFacts facts, ActivityCounts last)
    {
        var isFrequent = OftenFails(last) || OftenFails(last.Plus(facts.MinuteOfPeers));
        return last.Failures <= 0 ? null : Create(
            RequestsFailing, isFrequent ? Warning : Info, facts.NodeId, "Requests fail",
            detail: $"On {facts.NodeId}, {last.Failures:N0} of {CountText.Of(last.Requests, "request")} failed in the last minute.",
            impact: "Applications get errors, unless a retry succeeds.",
            [
                new("Mend any other problem, or find the cause in the portal's traces and the node's log."),
                new("If the node is overloaded, reduce the load or add nodes."),
            ]);
    }

    private static ClusterProblem? FindRejections(NodeFacts facts, ActivityCounts last)
    {
        var isRepeated = last.Rejections > 0 && IsRepeated(last.Plus(facts.MinuteOfPeers).Rejections);
        return !isRepeated ? null : Create(
            RequestsRejected, Warning, facts.NodeId, "Requests are rejected",
            detail: $"{facts.NodeId} rejected {CountText.Of(last.Rejections, "request")} in the last minute.",
            impact: "An application cannot use the cluster.",
            [
                new("Give the caller a valid token (401) or the missing right (403), or slow it down (429)."),
                new("The portal's traces and the node's log give the status."),
            ]);
    }

    private static ClusterProblem? FindSlowRequests(NodeFacts facts, ActivityCounts last)
    {
        var isSustained = facts.Minutes.TakeWhile(IsSlow).Count() >= SustainedMinutes;
        return !IsSlow(last) ? null : Create(
            RequestsSlow, isSustained ? Warning : Info, facts.NodeId, "Requests are slow",
            detail: $"On {facts.NodeId}, {last.SlowRequests:N0} of {CountText.Of(last.Requests, "request")} "
                + $"took over {Milliseconds(SlowRequestMs)} in the last minute.",
            impact: "Applications wait, and may time out.",
            [Run("Look for a node with a slow disk, link or process; {0} names them.", "status"), new("If all are busy, add nodes.")]);
    }

    private static ClusterProblem? FindDroppedLogEvents(NodeFacts facts)
    {
        var count = facts.Minutes.Sum(minute => minute.DroppedLogEvents);
        return count == 0 ? null : Create(
            LogEventsDropped, Warning, facts.NodeId, "Log events dropped",
            detail: $"{facts.NodeId} dropped {CountText.Of(count, "event")} in the last {CountText.Of(facts.Minutes.Count, "minute")}.",
            impact: "The log is incomplete, and may lack audit events.",
            [new("For Seq, the node's console gives the cause. For the console, check the program that reads it.")]);
    }
}
