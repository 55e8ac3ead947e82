namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>
/// Adds a bearer token to each request that has none. It reads the token for every attempt, so a retry during a rotation uses the new one.
/// </summary>
/// <param name="inner">Sends the requests.</param>
/// <param name="readToken">Returns the token; empty to send none.</param>
public sealed class CurrentTokenHandler(HttpMessageHandler inner, Func<string> readToken) : DelegatingHandler(inner)
{
    private const string HeaderName = "Authorization";

    /// <inheritdoc/>
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (!request.Headers.NonValidated.Contains(HeaderName) && readToken() is { Length: > 0 } token)
        {
            request.Headers.Authorization = new("Bearer", token);
        }

        return base.SendAsync(request, cancellationToken);
    }
}
