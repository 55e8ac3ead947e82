namespace DaprDynamo.Portal.Access;

/// <summary>What the nodes say about a token that is not one of the portal's.</summary>
/// <param name="IsAnswered">False if no node could be asked.</param>
/// <param name="Name">The value of <c>KeyApi.ClientHeader</c>; null if the nodes do not accept the token.</param>
internal sealed record ClientLookup(bool IsAnswered, string? Name);

/// <summary>
/// Identifies the nodes' named clients. The portal knows neither their tokens nor their rights. It forwards such a client's own token with
/// each request, so the nodes enforce the rights and notice a revocation at once.
/// </summary>
internal interface INamedClients
{
    /// <summary>Whether the nodes may have named clients and the request is for the key API. No other token is sent to a node.</summary>
    bool MayHaveSent(HttpContext context);

    Task<ClientLookup> IdentifyAsync(string token, CancellationToken cancellationToken);
}

/// <summary>A request feature with the caller's own token for the nodes, which replaces <c>Portal:ApiToken</c>.</summary>
internal sealed class ForwardedToken(string secret)
{
    internal string Secret => secret;
}
