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

    /// <summary>
    /// The endpoints that do what the header asks for anyway. They accept it, because browsers and retry handlers add it on their own.
    /// </summary>
    public KeyEndpoint EndpointsSatisfyingHeader { get; init; }

    /// <summary>
    /// Whether HTTP clients send an unrelated header that has the same name as this option. Such a header is ignored instead of being
    /// rejected as a misplaced option.
    /// </summary>
    public bool SharesNameWithUnrelatedHeader { get; init; }

    /// <summary>Whether the option is a Boolean, so that <c>false</c> is the same as omitting it.</summary>
    public bool IsFlag { get; init; }

    /// <summary>Other names for the same purpose. They are never accepted, but the error then points to this option.</summary>
    public IReadOnlyList<string> Synonyms { get; init; } = [];

    /// <summary>Returns the endpoints on which the option takes effect if it is sent in the given part of the request.</summary>
    public KeyEndpoint EndpointsIn(OptionLocation location) => location switch
    {
        OptionLocation.Query => EndpointsAcceptingInQuery,
        OptionLocation.Header => EndpointsAcceptingInHeader,
        _ => EndpointsAcceptingInJson,
    };

    /// <summary>Returns whether the option takes effect if an endpoint gets it in the given part of the request.</summary>
    public bool IsAccepted(KeyEndpoint endpoint, OptionLocation location) => (EndpointsIn(location) & endpoint) != 0;

    /// <summary>Returns the name that the option has in the given part of a request.</summary>
    public string NameIn(OptionLocation location) => location == OptionLocation.Header ? HeaderName ?? Name : Name;
}
