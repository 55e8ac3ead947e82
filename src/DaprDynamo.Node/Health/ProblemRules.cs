using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Node.Health;

/// <summary>
/// Decides what is wrong with a node and its cluster. The portal, <c>daprdynamo status</c> and <c>dynamo_problem_severity</c> only show the
/// result. The rules are pure. To add one, name its kind in <see cref="ClusterProblemKinds"/>, and its input in <see cref="NodeFacts"/>.
/// Every Prometheus alert needs a rule whose severity is at least a warning.
/// </summary>
internal static class ProblemRules
{
    internal static List<ClusterProblem> Evaluate(NodeFacts facts) =>
    [
        .. ClusterRules.List(facts),
        .. DataRules.List(facts),
        .. SelfCheckRules.List(facts),
        .. AccessRules.List(facts),
        .. ResourceRules.List(facts),
        .. ActivityRules.List(facts),
    ];
}
