namespace DaprDynamo.Contracts.PublicApi;

/// <summary>
/// What the request's token may do: the response of <c>GET /rights</c>. Each list has key prefixes, and the empty prefix stands for all
/// keys.
/// </summary>
public sealed record RightsResponse
{
    /// <summary>The name in <c>Dynamo:Clients</c> that the token belongs to; null for the API token, or if no token is required.</summary>
    public string? Client { get; init; }

    /// <summary>The prefixes of the keys that the caller may read, including those that it may write.</summary>
    public required IReadOnlyList<string> Read { get; init; }

    /// <summary>The prefixes of the keys that the caller may write.</summary>
    public required IReadOnlyList<string> Write { get; init; }
}
