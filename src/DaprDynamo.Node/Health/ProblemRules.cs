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
        List(facts).ConvertAll(problem => TlsRules.CorrectRemedy(problem, facts.Tls));

    private static List<ClusterProblem> List(NodeFacts facts) =>
    [
        // A duplicate has no contact with the members, so it must not report them as down and advise their removal.
        .. ClusterRules.List(facts)
            .Where(problem => facts.Duplicate is not { IsThisProcess: true } || problem.Kind == ClusterProblemKinds.NotServing),
        .. DataRules.List(facts),
        .. SelfCheckRules.List(facts),
        .. AccessRules.List(facts),
        .. TlsRules.List(facts.Tls, facts.NodeId),
        .. ResourceRules.List(facts),
        .. ActivityRules.List(facts),
    ];
}
