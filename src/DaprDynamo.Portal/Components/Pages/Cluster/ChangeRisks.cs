using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>A warning that is shown before a ring change starts.</summary>
/// <param name="Tone">The severity.</param>
/// <param name="Text">The message.</param>
public sealed record ChangeRisk(Tone Tone, string Text);

/// <summary>Assesses how a ring change affects durability and availability, during the change and after it.</summary>
public static class ChangeRisks
{
    /// <summary>Returns the risks, most severe first; empty if there are none.</summary>
    /// <param name="change">The requested change.</param>
    /// <param name="plan">The plan that a node computed for the change.</param>
    /// <param name="cluster">The current snapshot.</param>
    public static IReadOnlyList<ChangeRisk> Assess(RingChange change, PlanResponse plan, ClusterSnapshot cluster)
    {
        if (cluster is not { Ring: { } ring, Members: { } members })
        {
            return [];
        }

        var unresponsive = cluster.Assess().Conditions.Where(member => member.Value == MemberCondition.NotResponding)
            .Select(member => member.Key).ToHashSet(StringComparer.Ordinal);
        var quorum = Math.Max(ring.ReadQuorum, ring.WriteQuorum);
        // Count the node failures that are tolerable while data is being transferred. The current preference lists, which include any dead
        // or leaving node, apply until the transfer is complete.
        var tolerableFailuresNow = CountTolerableFailures(ring.PreferenceLists, unresponsive, quorum);
        var tolerableFailuresAfter = CountTolerableFailures(plan.PreferenceListsAfter, unresponsive, quorum);
        var copiesAfter = plan.PreferenceListsAfter.Count == 0 ? ring.Replicas : plan.PreferenceListsAfter.Min(owners => owners.Count);
        var risks = new List<ChangeRisk>();
        if (HealthWording.AdviseRecovery(cluster) is { } advice)
        {
            risks.Add(new(Tone.Bad, $"This change cannot start without a majority of the nodes. {advice}"));
        }

        if (change.CanLoseData)
        {
            risks.Add(new(Tone.Bad, RemovalRisk.Of(members, ring, change.NodeId).Describe()));
        }

        if (plan.SpaceWarning is { } shortage)
        {
            risks.Add(new(Tone.Bad, $"{shortage} Writes fail once the disks are full."));
        }

        if (copiesAfter < ring.Replicas)
        {
            risks.Add(new(
                copiesAfter < quorum ? Tone.Bad : Tone.Warn,
                $"Every key will have {DisplayFormat.Count(copiesAfter, "replica")} instead of the configured {ring.Replicas}."));
        }

        if (plan.MovedReplicas > 0 && tolerableFailuresNow <= 0)
        {
            risks.Add(new(Tone.Warn, "If one more node fails during the transfer, some keys will be unavailable."));
        }

        if (tolerableFailuresAfter <= 0 && tolerableFailuresAfter < tolerableFailuresNow)
        {
            risks.Add(new(Tone.Warn, tolerableFailuresAfter < 0
                ? "After this change, some keys will have too few reachable replicas for a quorum."
                : "After this change, a single node failure will make some keys unavailable."));
        }

        // A cluster that has never had several zones is not expected to survive one.
        if (plan.ZonesAfter is { SurvivesZoneLoss: false } zones && (zones.Zones.Count > 1 || members.Zones is { Zones.Count: > 1 }))
        {
            risks.Add(new(Tone.Warn, $"After this change: {zones.Summary}"));
        }

        if (plan.ZonesAfter?.Warning is { } unappliedZones)
        {
            risks.Add(new(Tone.Warn, unappliedZones));
        }

        var others = unresponsive.Where(nodeId => nodeId != change.NodeId).Order(StringComparer.Ordinal).ToList();
        if (others.Count > 0)
        {
            var verb = others.Count == 1 ? "is" : "are";
            risks.Add(new(Tone.Warn, $"{string.Join(", ", others)} {verb} not responding, which may delay the change."));
        }

        return risks;
    }

    /// <summary>Returns how many more nodes can fail before some key has fewer reachable replicas than the quorum.</summary>
    private static int CountTolerableFailures(IReadOnlyList<IReadOnlyList<string>> lists, HashSet<string> unresponsive, int quorum) =>
        lists.Count == 0 ? 0 : lists.Min(owners => owners.Count(owner => !unresponsive.Contains(owner))) - quorum;
}
