using System.Globalization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>Formats the data volume and the estimated duration of a ring change.</summary>
internal static class PlanSummary
{
    // If the bounds of an estimate differ by more than this factor, the upper one says nothing.
    private const double MaxEstimateSpread = 3;

    /// <summary>Returns whether a plan neither copies data nor changes a zone.</summary>
    internal static bool IsEmpty(PlanResponse plan) => plan is { MovedReplicas: 0, ZoneChanges: 0 };

    /// <summary>Describes how many partition replicas will move, compared with the theoretical minimum.</summary>
    internal static string DescribeMoves(PlanResponse plan)
    {
        if (plan.MovedReplicas == 0)
        {
            return "No data has to be copied.";
        }

        // Round up the theoretical minimum number of moves. It is computed from averages, so it can be fractional, and slightly above what
        // a good plan needs.
        var minimum = (int)Math.Ceiling(plan.UnavoidableReplicas);
        var moved = $"{DisplayFormat.Count(plan.MovedReplicas, "partition replica")} will move";
        return plan.MovedReplicas <= minimum
            ? $"{moved}. This is the theoretical minimum."
            : string.Create(CultureInfo.InvariantCulture, $"{moved}; the theoretical minimum is {minimum:N0}.");
    }

    /// <summary>Describes the estimated duration.</summary>
    /// <param name="speed">The speed of recent transfers; null if there were none.</param>
    internal static string DescribeDuration(PlanResponse plan, TransferSpeed? speed) => speed?.EstimateSeconds(plan) switch
    {
        null => "Unknown: no node has copied data since the portal started",
        var (min, max) when max <= MaxEstimateSpread * Math.Max(1, min) => $"About {Format(max)}, at the speed of the last transfer",
        var (min, _) => $"At least {Format(min)}. The partitions of the last transfer were too different in size for a better estimate.",
    };

    private static string Format(double seconds) => DisplayFormat.Duration(Math.Max(1, Math.Ceiling(seconds)));
}
