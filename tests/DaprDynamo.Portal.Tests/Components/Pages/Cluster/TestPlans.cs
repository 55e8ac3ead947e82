using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.Snapshots;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

/// <summary>Builds ring change plans, in the form that a node's admin API returns.</summary>
internal static class TestPlans
{
    /// <summary>Builds the report of a ring that survives the loss of a zone if it has at least three.</summary>
    internal static ZonesResponse WithZones(int count) => new()
    {
        SurvivesZoneLoss = count >= 3,
        Zones = [.. Enumerable.Range(1, count).Select(number => new ZoneResponse($"zone-{number}", [], count >= 3 ? 0 : 8))],
        Summary = $"<{count} zones>",
    };

    /// <summary>Builds a plan whose resulting ring has the given number of nodes.</summary>
    internal static PlanResponse WithNodes(int nodes, int moved = 126, double unavoidable = 126, int partitions = 16) => new()
    {
        Change = "As planned.",
        DigestBefore = "a",
        DigestAfter = "b",
        MovedReplicas = moved,
        UnavoidableReplicas = unavoidable,
        MovedSizeBytes = moved * 1000,
        BalanceBefore = new RingBalanceResponse(1, 1),
        BalanceAfter = new RingBalanceResponse(1, 1),
        Members =
        [
            new PlannedMemberResponse("node-1", 5, 8, 16, 16, moved / 2),
            new PlannedMemberResponse("node-2", 5, 8, 16, 16, moved - (moved / 2)),
        ],
        PreferenceListsAfter = TestSnapshots.Of(nodes, partitions).Ring!.PreferenceLists,
    };
}
