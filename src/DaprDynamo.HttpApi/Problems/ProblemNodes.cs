namespace DaprDynamo.HttpApi.Problems;

/// <summary>Names the faulty nodes in a problem, in the same way for every kind of request, on the nodes and in the portal.</summary>
public static class ProblemNodes
{
    /// <summary>Adds the nodes that were down or silent to a problem's message and to its <c>unresponsive</c> member.</summary>
    /// <returns>The same instance if there are none.</returns>
    public static T WithUnresponsive<T>(this T problem, IReadOnlyList<string>? nodeIds)
        where T : HttpProblem
    {
        return nodeIds is null or []
            ? problem
            : problem with { Detail = $"{problem.Detail} Not responding: {string.Join(", ", nodeIds)}.", UnresponsiveIds = nodeIds };
    }
}
