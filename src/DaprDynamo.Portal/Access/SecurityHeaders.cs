using System.Globalization;
using DaprDynamo.HttpApi.Docs;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Middleware that sets <c>nosniff</c> on all responses. Outside the key API, it also sets the content security policy and the framing and
/// referrer restrictions.
/// </summary>
internal sealed class SecurityHeaders(RequestDelegate next)
{
    // The content security policy directives that are the same for every response. They allow inline styles, because components set style
    // attributes. Inline scripts are not allowed.
    private const string FixedCspDirectives =
        "style-src 'self' 'unsafe-inline'; img-src 'self' data:; font-src 'self' data:; object-src 'none'; "
        + "base-uri 'self'; form-action 'self'; frame-ancestors 'none'; connect-src 'self'";

    public Task InvokeAsync(HttpContext context)
    {
        var isKeyApi = context.Request.Path.StartsWithSegments("/v1", StringComparison.Ordinal);
        context.Response.OnStarting(() =>
        {
            context.Response.Headers.XContentTypeOptions = "nosniff";
            if (!isKeyApi)
            {
                AddPageHeaders(context);
            }

            return Task.CompletedTask;
        });
        return next(context);
    }

    private static void AddPageHeaders(HttpContext context)
    {
        var headers = context.Response.Headers;
        var host = context.Request.Host;
        var nonce = context.Items[ApiDocs.NonceKey] is string docs ? $" 'nonce-{docs}'" : "";
        // List the WebSocket origins explicitly, because older browsers do not include them in 'self'.
        headers.ContentSecurityPolicy = string.Create(
            CultureInfo.InvariantCulture, $"default-src 'self'; script-src 'self'{nonce}; {FixedCspDirectives} ws://{host} wss://{host}");
        headers.XFrameOptions = "DENY";
        headers["Referrer-Policy"] = "same-origin";
    }
}
