using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>Supplies the labels for the trace list's Notes column, such as "hedged" or "repair".</summary>
public static class TraceNotes
{
    /// <summary>Returns a trace's labels; empty for an ordinary request.</summary>
    public static IEnumerable<string> Of(RequestTrace trace)
    {
        bool Has(Func<RequestCall, bool> isRemarkable) => trace.AllCalls.Any(isRemarkable);
        if (trace.Request.IsDecided && !trace.IsTransaction)
        {
            yield return "linearizable";
        }

        if (trace is { HasAborted: true, HasFailedCondition: false, IsFailure: false })
        {
            yield return "retried";
        }

        if (trace.NodeReports.Any(static part => part.Request.QueuedMs is not null))
        {
            yield return "queued";
        }

        if (Has(static call => call.IsHedge))
        {
            yield return "hedged";
        }

        if (Has(static call => call.Kind == RequestCallKind.Hint))
        {
            yield return "hint";
        }

        if (Has(static call => call is { Kind: RequestCallKind.Repair, Phase: null }))
        {
            yield return "repair";
        }

        if (trace.Request.Siblings > 1)
        {
            yield return $"{trace.Request.Siblings} values";
        }
    }
}
