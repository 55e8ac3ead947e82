using DaprDynamo.Backup.Text;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>Finds the reasons for the cluster's health, other than the faults of single nodes.</summary>
internal static class ReasonRules
{
    internal const string ClusterPagePath = "cluster";

    /// <summary>The <see cref="ClusterSnapshot.Error"/> after a 401, whose own message names only settings of the nodes.</summary>
    internal const string TokenError = "The nodes reject the portal's Portal:ClusterToken.";

    // Fewer errors per minute are no incident, and fewer rejections are no reason at all: one mistyped token is not a fault.
    private const int MinRepeatedErrors = 5;

    private const int MaxNamedCallers = 3;

    internal static HealthReason DescribeUnreachable(ClusterSnapshot cluster, bool hasNoResponse)
    {
        const string StartNodes = "Start the nodes if they are not running. Otherwise check the network and Portal:Nodes.";
        var (text, remedy) = cluster.Error switch
        {
            TokenError => (TokenError, "Set it to the nodes' Dynamo:ClusterToken, and restart the portal. Applications are not affected."),
            _ => (hasNoResponse ? "No node is responding to the portal" : cluster.Error!, StartNodes),
        };
        return new(text.TrimEnd('.'), ClusterPagePath) { Kind = ReasonKind.Fault, NodeIds = [.. cluster.Nodes.Keys], Remedy = remedy };
    }

    internal static HealthReason DescribeNotServing(ClusterSnapshot cluster) => new(cluster.Error!.TrimEnd('.'), ClusterPagePath)
    {
        Kind = ReasonKind.Fault,
        Remedy = "Start the other members. If they are running, see the log of each node.",
    };

    internal static IEnumerable<HealthReason> List(ClusterSnapshot cluster, RingResponse ring, MembersResponse members, RecentErrors errors)
    {
        if (UnsupportedNodes.Describe(cluster) is { } unsupported)
        {
            yield return new(unsupported, ClusterPagePath)
            {
                Remedy = "Figures and checks may be wrong or missing. Use the portal of the nodes' own release until they are upgraded.",
            };
        }

        foreach (var rejections in errors.Rejections.Where(rejections => rejections.Count >= MinRepeatedErrors))
        {
            yield return Describe(rejections);
        }

        if (errors.Failures > 0)
        {
            var reason = new HealthReason($"{CountText.Of(errors.Failures, "request")} failed in the last minute", "traces?failures=1");
            yield return errors.Failures < MinRepeatedErrors
                ? reason
                : reason with { Kind = ReasonKind.Failures, Remedy = "Their traces show which nodes they waited for." };
        }

        foreach (var member in members.Members.Where(member => member.IsPresent() && member.IsChanging()))
        {
            yield return new(HealthWording.DescribeChange(member), HealthWording.PathOf(member.NodeId))
            {
                Remedy = HealthWording.ExplainWait(member, cluster),
            };
        }

        var ownerCount = ring.GetOwnerIds().Count;
        if (ownerCount < ring.Replicas)
        {
            var replicas = CountText.Of(ownerCount, "replica");
            yield return new($"Every key has {replicas} instead of the configured {ring.Replicas}", ClusterPagePath);
        }

        var hints = cluster.Nodes.Values.Where(node => node.Feed == FeedState.Live)
            .Sum(node => node.Stats?.Hints.Pending.Values.Sum() ?? 0);
        if (hints > 0)
        {
            yield return new($"{CountText.Of(hints, "hint")} pending delivery", ClusterPagePath);
        }
    }

    private static bool IsChanging(this MemberResponse member) => member is not { State: MemberState.Ready, Phase: ChangePhase.None };

    // The text has no count and sorts the names, so that an incident does not record a new phase at each update.
    private static HealthReason Describe(Rejections rejections)
    {
        var names = string.Join(", ", rejections.Callers.Take(MaxNamedCallers).Order(StringComparer.Ordinal));
        var from = names.Length == 0 ? "" : $" from {names}{(rejections.Callers.Count > MaxNamedCallers ? " and others" : "")}";
        var (cause, remedy) = rejections.Status switch
        {
            StatusCodes.Status401Unauthorized => ("a wrong or missing token", "Give the caller the token of the nodes or of the portal."),
            StatusCodes.Status403Forbidden => ("not permitted", "The traces show which rule rejects them."),
            _ => ("too many requests", "Slow the caller down, or raise the limit that the traces name."),
        };
        return new($"Requests{from} are rejected with {rejections.Status} ({cause})", "traces?failures=1")
        {
            Kind = ReasonKind.Rejections,
            Remedy = $"{remedy} Rejected in the last minute: {CountText.Of(rejections.Count, "request")}.",
        };
    }
}
