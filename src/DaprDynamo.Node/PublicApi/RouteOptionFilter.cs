using System.Globalization;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Makes a route outside the key API reject what it would not honor: a body, an unknown query parameter, or an invalid number or flag,
/// such as <c>force=</c> from an unset shell variable. The generated endpoints would continue without them, or not name the parameter.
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
        var primitives = parameters.FindAll(static each => each.Type.IsPrimitive);
        var texts = parameters.Where(static each => each.Type == typeof(string)).Select(static each => each.Name);
        string[] names = [.. primitives.Select(static each => each.Name), .. texts, .. furtherNames];
        var bodies = endpoint.ApplicationServices.GetRequiredService<RequestBodyReader>();
        return async context =>
        {
            var request = context.HttpContext.Request;
            var problem = CheckQuery(request, names, primitives)
                ?? await OptionValidator.CheckEmptyBodyAsync(request, KeyEndpoint.None, bodies);
            return problem is null ? await next(context) : new ProblemResult(problem);
        };
    }

    private static Problem? CheckQuery(HttpRequest request, string[] names, List<(string Name, Type Type)> primitives)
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

        return primitives.Select(each => CheckValue(each.Name, each.Type, request.Query[each.Name])).OfType<Problem>().FirstOrDefault();
    }

    private static Problem? CheckValue(string name, Type type, string? text)
    {
        var (isValid, expected) = Type.GetTypeCode(type) switch
        {
            TypeCode.Boolean => (bool.TryParse(text, out _), "true or false"),
            TypeCode.Int32 => (int.TryParse(text, CultureInfo.InvariantCulture, out _), "a whole number of 32 bits"),
            TypeCode.Int64 => (long.TryParse(text, CultureInfo.InvariantCulture, out _), "a whole number of 64 bits"),
            _ => (double.TryParse(text, CultureInfo.InvariantCulture, out _), "a number"),
        };
        return text is null || isValid ? null : Problem.BadRequest($"'{name}' must be {expected}.");
    }
}
