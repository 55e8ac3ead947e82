using DaprDynamo.Node.PublicApi;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.Admin;

/// <summary>
/// Rejects an empty number or flag in the query, such as <c>force=</c> from an unset shell variable. The generated endpoints would silently
/// use its default.
/// </summary>
internal static class EmptyOptionFilter
{
    internal static EndpointFilterDelegate Create(EndpointFilterFactoryContext endpoint, EndpointFilterDelegate next)
    {
        var names = endpoint.MethodInfo.GetParameters()
            .Where(static parameter => parameter.ParameterType.IsPrimitive).Select(static parameter => parameter.Name!).ToList();
        return context => names.Find(name => context.HttpContext.Request.Query[name].Contains("")) is { } empty
            ? new(new ProblemResult(Problem.BadRequest($"'{empty}' is empty.")))
            : next(context);
    }
}
