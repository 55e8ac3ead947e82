using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Node.PublicApi.Problems;

/// <summary>Builds the error for a name that a route does not take. The message says what the client may have meant.</summary>
internal static class OptionProblems
{
    private const int MaxQuotedLength = 40;

    private static readonly (KeyEndpoint Endpoint, string Name)[] EndpointNames =
    [
        (KeyEndpoint.Get, "GET /v1/{key}"),
        (KeyEndpoint.Create, "POST /v1/{key}"),
        (KeyEndpoint.Put, "PUT /v1/{key}"),
        (KeyEndpoint.Patch, "PATCH /v1/{key}"),
        (KeyEndpoint.Delete, "DELETE /v1/{key}"),
        (KeyEndpoint.List, "a list (GET /v1)"),
        (KeyEndpoint.Watch, "a watch (GET /v1 with 'Accept: text/event-stream')"),
        (KeyEndpoint.DeletePrefix, "a delete by prefix (DELETE /v1)"),
        (KeyEndpoint.Batch, "a batch (POST /v1)"),
        (KeyEndpoint.BatchGet, "a batch's 'get'"),
        (KeyEndpoint.BatchCreate, "a batch's 'create'"),
        (KeyEndpoint.BatchPut, "a batch's 'put'"),
        (KeyEndpoint.BatchPatch, "a batch's 'patch'"),
        (KeyEndpoint.BatchDelete, "a batch's 'delete'"),
        (KeyEndpoint.BatchCheck, "a transaction's 'check'"),
    ];

    /// <summary>Creates the error for an unknown name, or for an option at the wrong endpoint or in the wrong place.</summary>
    /// <param name="name">The name as the client spelled it.</param>
    /// <param name="endpoint">The endpoint that received it; <see cref="KeyEndpoint.None"/> for a route outside the key API.</param>
    /// <param name="location">The part of the request that carried it.</param>
    internal static Problem NotAccepted(string name, KeyEndpoint endpoint, OptionLocation location)
    {
        if (endpoint == KeyEndpoint.None)
        {
            return Create(ProblemTypes.BadRequest, name, location, "this route", "It takes no body.");
        }

        var option = KeyApiOptions.Find(name);
        var type = option?.Name is KeyApiOptions.IfMatch or KeyApiOptions.IfNoneMatch
            ? ProblemTypes.UnknownPrecondition
            : ProblemTypes.BadRequest;
        return Create(type, name, location, NameOf(endpoint), option is null ? AdviceFor(name, endpoint) : AdviceFor(option, endpoint));
    }

    /// <summary>Creates the error for an unknown query parameter of a route outside the key API.</summary>
    internal static Problem UnknownParameter(string name, IEnumerable<string> valid)
    {
        var nearest = valid.MinBy(each => DistanceBetween(name, each));
        var advice = nearest is null ? "It takes no parameters." : $"The nearest valid option is the query parameter '{nearest}'.";
        return Create(ProblemTypes.BadRequest, name, OptionLocation.Query, "this route", advice);
    }

    /// <summary>Quotes a name that a client sent. A long one is shortened, so that the response stays small.</summary>
    internal static string Quote(string name) => name.Length > MaxQuotedLength ? $"'{name[..MaxQuotedLength]}...'" : $"'{name}'";

    private static Problem Create(string type, string name, OptionLocation location, string route, string advice) => new(
        StatusCodes.Status400BadRequest,
        type,
        $"{Quote(name)} is not valid as a {DisplayNameOfLocation(location)} of {route}. {advice} Nothing was changed.");

    /// <summary>A name that shortens or extends a valid one, such as <c>dry</c> or <c>ttlInSeconds</c>, is as near as a typo.</summary>
    private static int DistanceBetween(string sent, string valid)
    {
        var isPart =
            sent.StartsWith(valid, StringComparison.OrdinalIgnoreCase) || valid.StartsWith(sent, StringComparison.OrdinalIgnoreCase);
        return isPart ? 1 : EditDistance.Between(sent[..Math.Min(sent.Length, MaxQuotedLength)], valid);
    }

    private static string AdviceFor(string unknown, KeyEndpoint endpoint)
    {
        var valid =
            from option in KeyApiOptions.All
            from location in Enum.GetValues<OptionLocation>()
            where option.IsAccepted(endpoint, location)
            select (Option: option, Location: location);
        var nearest = valid.MinBy(each => DistanceBetween(unknown, each.Option.Name));
        return $"The nearest valid option is {Describe(nearest.Option, nearest.Location)}.";
    }

    /// <summary>
    /// Returns advice on where a misplaced option belongs. The advice names the first of these places that accepts the option: another part
    /// of the same request, an individual operation (if the request is a batch), or another endpoint.
    /// </summary>
    private static string AdviceFor(KeyApiOption option, KeyEndpoint endpoint)
    {
        var locations = Enum.GetValues<OptionLocation>();
        var here = locations.Where(location => option.EndpointsIn(location).HasFlag(endpoint)).ToList();
        if (here.Count > 0)
        {
            return $"Send it as {Describe(option, here[0])}.";
        }

        if (endpoint == KeyEndpoint.Batch && (option.EndpointsAcceptingInJson & KeyEndpoint.BatchOperation) != 0)
        {
            return $"Set {Describe(option, OptionLocation.Property)} on each operation.";
        }

        var elsewhere = locations.Where(location => option.EndpointsIn(location) != KeyEndpoint.None)
            .Select(location => $"as {Describe(option, location)} of {NameOf(option.EndpointsIn(location))}");
        return $"It is valid only {string.Join("; or ", elsewhere)}.";
    }

    private static string Describe(KeyApiOption option, OptionLocation location) =>
        $"the {DisplayNameOfLocation(location)} '{option.NameIn(location)}'";

    private static string DisplayNameOfLocation(OptionLocation location) => location switch
    {
        OptionLocation.Query => "query parameter",
        OptionLocation.Header => "header",
        _ => "JSON property",
    };

    private static string NameOf(KeyEndpoint endpoints)
    {
        var names = EndpointNames.Where(each => endpoints.HasFlag(each.Endpoint)).Select(static each => each.Name).ToArray();
        return names is [var only] ? only : $"{string.Join(", ", names[..^1])} or {names[^1]}";
    }
}
