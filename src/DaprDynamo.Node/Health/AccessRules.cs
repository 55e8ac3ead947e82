using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Node.Health;

/// <summary>Finds tokens and rights that are not in effect as the operator has written them.</summary>
internal static class AccessRules
{
    internal static IEnumerable<ClusterProblem> List(NodeFacts facts) =>
        new[] { FindInvalidSecrets(facts), FindOpenAdminApi(facts) }.OfType<ClusterProblem>();

    private static ClusterProblem? FindInvalidSecrets(NodeFacts facts) => facts.SecretErrors is not [var first, ..] ? null : new()
    {
        Kind = ClusterProblemKinds.SecretsInvalid,
        Severity = ProblemSeverity.Warning,
        NodeId = facts.NodeId,
        Title = "Invalid tokens or clients",
        Detail = facts.SecretErrors.Count == 1 ? $"{first}." : $"{first}. This is the first of {facts.SecretErrors.Count} errors.",
        Impact = "These settings are not in effect, and routes without a token are closed unless Dynamo:AllowAnonymous is set. "
            + "After a restart, their tokens are rejected, or the node does not start.",
        Remedy = "Correct the setting or the file. 'daprdynamo tokens' lists all errors, and the tokens that are in effect.",
    };

    private static ClusterProblem? FindOpenAdminApi(NodeFacts facts) => !facts.HasClientsWithoutClusterToken ? null : new()
    {
        Kind = ClusterProblemKinds.AdminApiOpen,
        Severity = ProblemSeverity.Warning,
        NodeId = facts.NodeId,
        Title = "Clients' rights can be bypassed",
        Detail = "Named clients are configured, but /admin and /telemetry need no token.",
        Impact = "Anyone who reaches the node can read all keys and values there.",
        Remedy = "Set Dynamo:ClusterToken on all nodes and Portal:ClusterToken on the portal, and restart them.",
    };
}
