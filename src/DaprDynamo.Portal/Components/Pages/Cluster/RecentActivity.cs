using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>Selects the recent activity that the Cluster page and the node pages show.</summary>
internal static class RecentActivity
{
    /// <summary>
    /// Returns the activity of the last minute; null if there was no request. The time series advances even on an idle cluster, so a page
    /// that compared it instead of this result would keep rendering.
    /// </summary>
    internal static ActivityStep? Of(PortalSnapshot snapshot)
    {
        var lastMinute = snapshot.Activity.LastMinute;
        return lastMinute.Nodes.Any(node => node.Counters.Requests > 0) ? lastMinute : null;
    }
}
