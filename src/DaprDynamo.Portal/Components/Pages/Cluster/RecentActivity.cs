using System.Runtime.CompilerServices;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>Merges the last minute of a snapshot's activity once for all open pages.</summary>
internal static class RecentActivity
{
    private static readonly ConditionalWeakTable<ActivityWindow, ActivityStep> LastMinutes = [];

    /// <summary>
    /// Returns the activity of the last minute; null if there was no request. The time series advances even on an idle cluster, so a page
    /// that compared it instead of this result would keep rendering.
    /// </summary>
    internal static ActivityStep? Of(PortalSnapshot snapshot)
    {
        var lastMinute = LastMinutes.GetValue(snapshot.Activity, static window => window.LastMinute);
        return lastMinute.Nodes.Any(node => node.Counters.Requests > 0) ? lastMinute : null;
    }
}
