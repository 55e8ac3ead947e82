using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>What is remarkable about a request, in a word each.</summary>
public static class TraceMarks
{
    /// <summary>The marks of a request; none when all went the usual way.</summary>
    public static IEnumerable<string> Of(RequestTrace trace)
    {
        ArgumentNullException.ThrowIfNull(trace);
        bool Has(Func<RequestCall, bool> isRemarkable) => trace.Parts.Any(part => part.Request.Calls.Any(isRemarkable));
        if (trace.Request.IsDecided)
        {
            yield return "linearizable";
        }

        if (Has(static call => call.IsHedge))
        {
            yield return "hedged";
        }

        if (Has(static call => call.Kind == RequestCallKind.Hint))
        {
            yield return "hint";
        }

        if (Has(static call => call.Kind == RequestCallKind.Repair))
        {
            yield return "repair";
        }

        if (trace.Request.Siblings > 1)
        {
            yield return $"{trace.Request.Siblings} values";
        }
    }
}
