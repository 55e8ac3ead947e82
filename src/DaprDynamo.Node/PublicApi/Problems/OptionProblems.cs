using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;

namespace DaprDynamo.Node.PublicApi.Problems;

/// <summary>Builds the error for an option that was sent in the wrong place. The message says where the option belongs.</summary>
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

    /// <summary>Creates the error for an option that was sent to the wrong endpoint, or in the wrong part of the request.</summary>
    /// <param name="name">Its name as the client spelled it.</param>
    /// <param name="endpoint">The endpoint that received it.</param>
    /// <param name="location">The part of the request that carried it.</param>
    internal static Problem Misplaced(KeyApiOption option, string name, KeyEndpoint endpoint, OptionLocation location)
    {
        var type = option.Name is KeyApiOptions.IfMatch or KeyApiOptions.IfNoneMatch
            ? ProblemTypes.UnknownPrecondition
            : ProblemTypes.BadRequest;
        var detail = $"'{name}' is not valid as a {DisplayNameOfLocation(location)} of {NameOf(endpoint)}. {AdviceFor(option, endpoint)}";
        return new(StatusCodes.Status400BadRequest, type, $"{detail} Nothing was changed.");
    }

    /// <summary>Quotes a name that a client sent. A long one is shortened, so that the response stays small.</summary>
    internal static string Quote(string name) => name.Length > MaxQuotedLength ? $"'{name[..MaxQuotedLength]}...'" : $"'{name}'";

    /// <summary>
    /// Returns advice on where a misplaced option belongs. The advice names the first of these places that accepts the option: another part
    /// of the same request, an individual operation (if the request is a batch), or another endpoint.
    /// </summary>
    private static string AdviceFor(KeyApiOption option, KeyEndpoint endpoint)
    {
        if (option.RequestOptionName is { } name && KeyApiOptions.Find(name) is { } meant)
        {
            return $"Only responses have '{option.Name}'; requests use '{name}'. {AdviceFor(meant, endpoint)}";
        }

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
            .Select(location => $"as {Describe(option, location)} of {NameOf(option.EndpointsIn(location))}")
            .ToList();
        return elsewhere.Count > 0 ? $"It is valid only {string.Join("; or ", elsewhere)}." : "No request supports it.";
    }

    private static string Describe(KeyApiOption option, OptionLocation location) =>
        $"the {DisplayNameOfLocation(location)} '{(location == OptionLocation.Header ? option.HeaderName : option.Name)}'";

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
