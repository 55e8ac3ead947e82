using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Makes a route outside the key API reject what it would not honor: a body, an unknown query parameter, or an empty number or flag, such
/// as <c>force=</c> from an unset shell variable. The generated endpoints would silently continue without them.
/// </summary>
internal static class RouteOptionFilter
{
    /// <summary>Adds the check to routes that take the simple parameters of their handlers from the query.</summary>
    /// <param name="furtherNames">The parameters that the handlers read from the request themselves.</param>
    internal static TBuilder RejectUnknownOptions<TBuilder>(this TBuilder routes, params string[] furtherNames)
        where TBuilder : IEndpointConventionBuilder =>
        routes.AddEndpointFilterFactory((endpoint, next) => Create(endpoint, next, furtherNames));

    private static EndpointFilterDelegate Create(EndpointFilterFactoryContext endpoint, EndpointFilterDelegate next, string[] furtherNames)
    {
        var parameters = endpoint.MethodInfo.GetParameters()
            .Select(static each => (Name: each.Name!, Type: Nullable.GetUnderlyingType(each.ParameterType) ?? each.ParameterType)).ToList();
        string[] primitives = [.. parameters.Where(static each => each.Type.IsPrimitive).Select(static each => each.Name)];
        var texts = parameters.Where(static each => each.Type == typeof(string)).Select(static each => each.Name);
        string[] names = [.. primitives, .. texts, .. furtherNames];
        var bodies = endpoint.ApplicationServices.GetRequiredService<RequestBodyReader>();
        return async context =>
        {
            var request = context.HttpContext.Request;
            var problem = CheckQuery(request, names, primitives)
                ?? await OptionValidator.CheckEmptyBodyAsync(request, KeyEndpoint.None, bodies);
            return problem is null ? await next(context) : new ProblemResult(problem);
        };
    }

    private static Problem? CheckQuery(HttpRequest request, string[] names, string[] primitives)
    {
        var valid = names.Where(name => !request.RouteValues.ContainsKey(name));
        var unknown = request.Query.Keys.Except(valid.Append(OptionValidator.CacheBuster), StringComparer.OrdinalIgnoreCase);
        if (unknown.FirstOrDefault() is { } first)
        {
            return OptionProblems.UnknownParameter(first, valid);
        }

        if (Array.Find(names, name => request.Query[name].Count > 1) is { } repeated)
        {
            return Problem.BadRequest($"'{repeated}' is repeated.");
        }

        return Array.Find(primitives, name => request.Query[name].Contains("")) is { } empty
            ? Problem.BadRequest($"'{empty}' is empty.")
            : null;
    }
}
