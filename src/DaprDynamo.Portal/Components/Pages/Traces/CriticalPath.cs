using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>Finds a request's critical path: the calls that determined when the client got its response.</summary>
internal static class CriticalPath
{
    private const double ToleranceMs = 0.001;

    /// <summary>Returns the indexes of the rows on the critical path.</summary>
    /// <param name="rows">The waterfall's rows, each after its parent.</param>
    internal static IReadOnlySet<int> FindRowIndexes(IReadOnlyList<WaterfallRow> rows)
    {
        // A request with several key operations waits for the one that ends last.
        var lastOperation = Enumerable.Range(0, rows.Count).Where(at => rows[at].IsKeyOperation).DefaultIfEmpty(0)
            .MaxBy(at => rows[at].EndMs);
        var path = new HashSet<int> { 0 };
        AddCriticalCalls(rows, lastOperation, path);
        return path;
    }

    /// <summary>
    /// Adds one node's calls to the critical path by walking backward in time from the moment that the node reached its quorum. Each step
    /// adds the last call that had finished by the current moment, and then moves to that call's start.
    /// </summary>
    private static void AddCriticalCalls(IReadOnlyList<WaterfallRow> rows, int partIndex, HashSet<int> path)
    {
        path.Add(partIndex);
        var part = rows[partIndex];
        var until = part.StartMs + (part.NodeRequestEvent!.QuorumMs ?? part.NodeRequestEvent.DurationMs);
        var missedQuorum = part.NodeRequestEvent is { QuorumMs: null, IsTransaction: false };
        var calls = Enumerable.Range(partIndex + 1, rows.Count - partIndex - 1).TakeWhile(at => rows[at].NestingLevel > part.NestingLevel)
            .Where(at => rows[at].NestingLevel == part.NestingLevel + 1).ToList();
        path.UnionWith(calls.Where(at => rows[at].IsQueueWait));
        calls.RemoveAll(at => rows[at].IsQueueWait);
        WaterfallRow? after = null;

        int? LastPredecessor() => calls.Where(at => CanPrecedeOnCriticalPath(rows[at], after, until, missedQuorum))
            .Select(at => (int?)at)
            .MaxBy(at => rows[at!.Value].EndMs ?? double.MaxValue);

        while (LastPredecessor() is { } last)
        {
            path.Add(last);
            calls.Remove(last);
            after = rows[last];
            until = rows[last].StartMs;
            missedQuorum = false;
            if (last + 1 < rows.Count && rows[last + 1].NestingLevel > rows[last].NestingLevel)
            {
                AddCriticalCalls(rows, last + 1, path);
            }
        }
    }

    /// <summary>
    /// Returns whether a call can precede <paramref name="after"/> on the critical path: it finished by <paramref name="until"/>, or it was
    /// still pending in a request that never reached its quorum.
    /// </summary>
    private static bool CanPrecedeOnCriticalPath(WaterfallRow row, WaterfallRow? after, double until, bool missedQuorum)
    {
        if (row.EndMs is not { } end || end > until + ToleranceMs)
        {
            return missedQuorum && row.StartMs < until;
        }

        // Among calls of the same kind and phase, only a failed call can precede another on the critical path. Such calls normally run
        // in parallel, so one waits for another only if it is sent to replace a failed one.
        return after is null || (row.Call!.Kind, row.Call.Phase) != (after.Call!.Kind, after.Call.Phase)
            || row.Call.Outcome != RequestCallOutcome.Ok;
    }
}
