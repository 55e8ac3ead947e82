using Microsoft.AspNetCore.HttpOverrides;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Tells the operator once when a proxy that is not trusted says that browsers use HTTPS: cookies are not <c>Secure</c> then, and a connection
/// without TLS would carry them too.
/// </summary>
internal sealed class UnknownProxyWarning(RequestDelegate next, ILogger<UnknownProxyWarning> logger)
{
    private int _isTold;

    public Task InvokeAsync(HttpContext context)
    {
        // What a trusted proxy says has been taken out.
        var request = context.Request;
        if (!request.IsHttps && request.Headers[ForwardedHeadersDefaults.XForwardedProtoHeaderName].ToString().Contains(Uri.UriSchemeHttps, StringComparison.OrdinalIgnoreCase)
            && Interlocked.Exchange(ref _isTold, 1) == 0)
        {
            logger.LogWarning(
                "Ignored 'X-Forwarded-Proto: https' from the untrusted proxy at {Address}, so cookies are not marked Secure. "
                + "Add the proxy's address to Portal:Proxies, or set Portal:HttpsOnly to true",
                context.Connection.RemoteIpAddress);
        }

        return next(context);
    }
}
