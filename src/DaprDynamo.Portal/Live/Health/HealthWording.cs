using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>Builds the phrases that the messages about the cluster's health share.</summary>
internal static class HealthWording
{
    /// <summary>Formats a number of copies: "no copy", "one copy" or "2 copies".</summary>
    internal static string Copies(int count) => count switch
    {
        0 => "no copy",
        1 => "one copy",
        _ => FormattableString.Invariant($"{count} copies"),
    };

    /// <summary>Lists nodes as the subject of a verb, such as "a is" or "a and b are".</summary>
    internal static string Subject(IReadOnlyList<string> nodeIds, string singularVerb, string pluralVerb) =>
        $"{ProblemText.ListNodes(nodeIds)} {(nodeIds.Count == 1 ? singularVerb : pluralVerb)}";

    /// <summary>Returns the relative URL of a node's page.</summary>
    internal static string PathOf(string nodeId) => $"cluster/{Uri.EscapeDataString(nodeId)}";

    /// <summary>Returns the remedy for the loss of a majority.</summary>
    internal static string AdviseRecovery(ClusterSnapshot cluster)
    {
        // A node that the portal calls through Dapr has only its app ID as an address, which the tool cannot use.
        var survivor = cluster.ReachableNodes.FirstOrDefault(node => !node.Uri.IsDefaultPort || node.Uri.Host != node.Name);
        return "If the unresponsive nodes are permanently lost, make sure that they cannot start again. Then run "
            + $"'daprdynamo recover --address {survivor?.Uri.ToString().TrimEnd('/') ?? "URL-OF-A-SURVIVOR"}', with --cluster-token if the "
            + "cluster has a token, and add new nodes.";
    }

    /// <summary>Returns why a member's ring change is blocked, as sentences; null if no obstacle is known.</summary>
    internal static string? ExplainWait(MemberResponse member, ClusterSnapshot cluster) => cluster.NeedsRecovery()
        ? "This needs a majority of the members. It continues when they respond again, or after the cluster has been recovered."
        : member.ChangeWaitsFor;

    /// <summary>Describes a member's ring change, such as "node-6 is joining".</summary>
    internal static string DescribeChange(MemberResponse member) => member switch
    {
        { IsRemoved: true } => $"{member.NodeId} is being removed",
        { State: MemberState.Leaving or MemberState.Left } => $"{member.NodeId} is leaving",
        { State: MemberState.Ready } => $"{member.NodeId} is rebalancing",
        { State: MemberState.New } => $"{member.NodeId} is waiting to join",
        _ => $"{member.NodeId} is joining",
    };
}
