using DaprDynamo.Contracts.Admin;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;
using static DaprDynamo.Contracts.Admin.ProblemSeverity;
using static DaprDynamo.HttpApi.Health.ProblemFactory;

namespace DaprDynamo.Node.Health;

/// <summary>Finds tokens and rights that are not in effect as the operator has written them.</summary>
internal static class AccessRules
{
    internal static IEnumerable<ClusterProblem> List(NodeFacts facts) =>
        new[] { FindInvalidSecrets(facts), FindOpenAdminApi(facts) }.OfType<ClusterProblem>();

    private static ClusterProblem? FindInvalidSecrets(NodeFacts facts) => facts.SecretErrors is not [var first, ..] ? null : Create(
        SecretsInvalid, Warning, facts.NodeId, "Invalid tokens or clients",
        detail: facts.SecretErrors.Count == 1 ? $"{first}." : $"{first}. This is the first of {facts.SecretErrors.Count} errors.",
        impact: "These settings are not in effect, and routes without a token are closed unless Dynamo:AllowAnonymous is set. "
            + "After a restart, their tokens are rejected, or the node does not start.",
        [new("Correct the setting or the file."), Run("{0} lists all errors, and the tokens that are in effect.", "tokens")]);

    private static ClusterProblem? FindOpenAdminApi(NodeFacts facts) => !facts.HasClientsWithoutClusterToken ? null : Create(
        AdminApiOpen, Warning, facts.NodeId, "Clients' rights can be bypassed",
        detail: "Named clients are configured, but /admin and /telemetry need no token.",
        impact: "Anyone who reaches the node can read all keys and values there.",
        [new("Set Dynamo:ClusterToken on all nodes and Portal:ClusterToken on the portal, and restart them.")]);
}
