using System.Globalization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>Says in words how much a change of the ring copies, and how long that takes.</summary>
internal static class PlanSummary
{
    /// <summary>How much is copied.</summary>
    internal static string MovesOf(PlanResponse plan)
    {
        if (plan.MovedReplicas == 0)
        {
            return "No data has to be copied.";
        }

        // Worked out of means, the fewest may be a fraction, and a little more than what a good plan needs.
        var fewest = (int)Math.Ceiling(plan.UnavoidableReplicas);
        var moved = plan.MovedReplicas == 1
            ? "1 partition replica will move"
            : string.Create(CultureInfo.InvariantCulture, $"{plan.MovedReplicas:N0} partition replicas will move");
        return plan.MovedReplicas <= fewest
            ? $"{moved}. This is the theoretical minimum."
            : string.Create(CultureInfo.InvariantCulture, $"{moved}; the theoretical minimum is {fewest:N0}.");
    }

    /// <summary>How long it takes.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="speed">How fast nodes copied of late; null when none did.</param>
    internal static string TimeOf(PlanResponse plan, CopySpeed? speed) => speed is null
        ? "Unknown: no node has copied data since the portal started"
        : $"About {Amounts.Duration(Math.Max(1, Math.Ceiling(speed.SecondsOf(plan))))}, based on the speed of the last transfer";
}
