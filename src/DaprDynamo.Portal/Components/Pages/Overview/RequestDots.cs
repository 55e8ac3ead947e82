using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>The animation of one request on the ring: a dot travels from the receiving node to each node that it contacted.</summary>
/// <param name="From">The node that received the request.</param>
/// <param name="To">The other nodes that were contacted.</param>
/// <param name="Failed">Whether the request failed with a server-side error.</param>
public sealed record RequestDots(string From, IReadOnlyList<string> To, bool Failed)
{
    /// <summary>The maximum number of animated requests per second. The rest are skipped.</summary>
    public const int MaxAnimatedRequestsPerSecond = 20;

    /// <summary>Creates the ring diagram's animation of the request that a trace describes.</summary>
    public static RequestDots Of(RequestTrace trace)
    {
        var asked = trace.NodeReports.SelectMany(part => part.Request.Calls).Select(call => call.NodeId);
        return new(
            trace.NodeId,
            [.. asked.Concat(trace.Request.Answered).Where(nodeId => nodeId != trace.NodeId).Distinct(StringComparer.Ordinal)],
            trace.Request.IsFailure);
    }
}
