namespace DaprDynamo.HttpApi.Guard;

/// <summary>The parts of a request that can carry an option.</summary>
public enum OptionLocation
{
    /// <summary>A query parameter.</summary>
    Query,

    /// <summary>A request header.</summary>
    Header,

    /// <summary>A property of the JSON body, or of an operation in a batch.</summary>
    Property,
}

/// <summary>An option of the key API, with the endpoints that take it: one row of <see cref="KeyApiOptions"/>.</summary>
/// <param name="Name">The name as a query parameter or JSON property.</param>
public sealed record KeyApiOption(string Name)
{
    /// <summary>The name as a header; null if the option is never a header.</summary>
    public string? HeaderName { get; init; }

    /// <summary>The endpoints that accept this option as a query parameter.</summary>
    public KeyEndpoint EndpointsAcceptingInQuery { get; init; }

    /// <summary>The endpoints that accept this option as an HTTP header.</summary>
    public KeyEndpoint EndpointsAcceptingInHeader { get; init; }

    /// <summary>The endpoints that accept this option as a JSON property.</summary>
    public KeyEndpoint EndpointsAcceptingInJson { get; init; }

    /// <summary>The endpoints that tolerate this option as a query parameter, but ignore it.</summary>
    public KeyEndpoint EndpointsIgnoringInQuery { get; init; }

    /// <summary>The endpoints that tolerate this option as an HTTP header, but ignore it.</summary>
    public KeyEndpoint EndpointsIgnoringInHeader { get; init; }

    /// <summary>The endpoints that accept this option as a JSON property, but ignore it.</summary>
    public KeyEndpoint EndpointsIgnoringInJson { get; init; }

    /// <summary>
    /// Whether HTTP clients send an unrelated header that has the same name as this option. Such a header is ignored instead of being
    /// rejected as a misplaced option.
    /// </summary>
    public bool SharesNameWithUnrelatedHeader { get; init; }

    /// <summary>Whether the option is a Boolean, so that <c>false</c> is the same as omitting it.</summary>
    public bool IsFlag { get; init; }

    /// <summary>If the name belongs to responses only, the name of the option that a request uses instead; otherwise null.</summary>
    public string? RequestOptionName { get; init; }

    /// <summary>Returns the endpoints on which the option takes effect if it is sent in the given part of the request.</summary>
    public KeyEndpoint EndpointsIn(OptionLocation location) => location switch
    {
        OptionLocation.Query => EndpointsAcceptingInQuery,
        OptionLocation.Header => EndpointsAcceptingInHeader,
        _ => EndpointsAcceptingInJson,
    };

    /// <summary>
    /// Returns whether an endpoint accepts this option in the given location (query, header or JSON property). An option that the endpoint
    /// deliberately ignores counts as accepted. If false, the endpoint must reject the request.
    /// </summary>
    public bool IsAccepted(KeyEndpoint endpoint, OptionLocation location)
    {
        var ignoring = location switch
        {
            OptionLocation.Header => EndpointsIgnoringInHeader,
            OptionLocation.Property => EndpointsIgnoringInJson,
            _ => EndpointsIgnoringInQuery,
        };
        return ((EndpointsIn(location) | ignoring) & endpoint) != 0;
    }
}
