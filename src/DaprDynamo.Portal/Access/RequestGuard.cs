using System.Net.Mime;
using System.Text.Encodings.Web;
using DaprDynamo.Dapr;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Http;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.SignalR;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Middleware that checks the source of every request without a bearer token, whatever its path. Such a request relies on ambient
/// authority (a cookie, or arriving on loopback), so another party may have caused it:
/// <list type="bullet">
/// <item>
/// Cross-origin pages (CSRF). Browsers send the cookie for pages on any port of the same host, and any page can reach a portal that has no
/// token. Only the portal's own origin and <c>AllowedOrigins</c> may make changes or open connections.
/// </item>
/// <item>
/// The Dapr sidecar, which forwards remote requests over loopback. These may reach only endpoints marked with
/// <see cref="AllowDaprCallersAttribute"/>, and none if the nodes require a token, because the portal would add that token for them.
/// </item>
/// </list>
/// Endpoint authorization runs afterwards. Health probes are handled before this middleware.
/// </summary>
internal sealed class RequestGuard(
    RequestDelegate next, PortalOptions options, CrossOriginGuard pages, SidecarPort sidecar, ConnectionCheck connections)
{
    public async Task InvokeAsync(HttpContext context)
    {
        var hasBearerToken = options.RequiresSignIn && BearerHandler.GetToken(context) is not null;
        var rejection = await CheckAsync(context, hasBearerToken);
        if (rejection == Problem.ForbiddenThroughSidecar && sidecar.GetRelocatedPageUrl(context.Request) is { } address
            && UnhandledProblems.IsBrowserPageRequest(context))
        {
            await WritePortalLinkAsync(address, context.Response);
            return;
        }

        if (rejection is null && !hasBearerToken)
        {
            pages.RemoveTtlFromCrossOriginRead(context.Request);
        }

        await (rejection?.WriteAsync(context) ?? next(context));
    }

    /// <summary>
    /// Rejects cross-origin browser requests that arrive through the sidecar or on its port. Other clients are exempt, because a sidecar
    /// may use any host name for the portal.
    /// </summary>
    private Problem? CheckOriginAtSidecar(HttpRequest request) =>
        CrossOriginGuard.IsFromBrowser(request) && pages.CheckHostAndOrigin(request) is { } reason ? Problem.Forbidden(reason) : null;

    /// <summary>Checks whether the request's source, such as a browser page or the Dapr sidecar, may call the endpoint.</summary>
    /// <returns>The rejection, or null if the request may continue.</returns>
    private async ValueTask<Problem?> CheckAsync(HttpContext context, bool hasBearerToken)
    {
        if (!sidecar.IsFromSidecar(context))
        {
            return hasBearerToken ? null : CheckOrigin(context);
        }

        var appToken = await context.AuthenticateAsync(AppToken.Scheme);
        if (!appToken.Succeeded)
        {
            return Problem.WrongAppToken;
        }

        return hasBearerToken ? null : CheckSidecarCaller(context) ?? CheckOriginAtSidecar(context.Request);
    }

    private Problem? CheckSidecarCaller(HttpContext context)
    {
        if (options.RequiresSignIn)
        {
            return Problem.Unauthorized;
        }

        var isOpen = context.GetEndpoint()?.Metadata.GetMetadata<AllowDaprCallersAttribute>() is not null;
        return isOpen && options.ApiToken.Length == 0 ? null : Problem.ForbiddenThroughSidecar;
    }

    private Problem? CheckOrigin(HttpContext context)
    {
        if (GetOriginRejectionReason(context) is not { } reason)
        {
            return null;
        }

        // Check whether a reverse proxy may have caused the rejection. If a request has no Sec-Fetch-Site header (plain HTTP, WebSockets),
        // its origin is compared with the Host header, which a proxy may have changed.
        var request = context.Request;
        if (request.Headers.ContainsKey(CrossOriginGuard.FetchSiteHeaderName) || pages.CheckOrigin(request) is null)
        {
            return Problem.Forbidden(reason);
        }

        var advice = connections.ReportOriginMismatch(request);
        return Problem.Forbidden($"{reason} {advice}");
    }

    private string? GetOriginRejectionReason(HttpContext context)
    {
        if (!options.RequiresSignIn)
        {
            return pages.CheckHostAndOrigin(context.Request);
        }

        return IsExistingHubConnection(context) ? null : pages.CheckOrigin(context.Request);
    }

    /// <summary>
    /// Returns whether a request continues an existing SignalR connection, whose ID only the authenticated client knows. Such requests skip
    /// the origin check: WebSocket requests lack <c>Sec-Fetch-Site</c>, so they would look cross-origin behind a proxy that changes the
    /// Host header.
    /// </summary>
    private static bool IsExistingHubConnection(HttpContext context) =>
        context.GetEndpoint()?.Metadata.GetMetadata<HubMetadata>() is not null && context.Request.Query["id"] is [{ Length: > 0 }];

    /// <summary>
    /// Responds to a page request on the Dapr sidecar's port with a link to the port that serves the portal's pages. It does not redirect,
    /// because an older sidecar would follow the redirect itself.
    /// </summary>
    private static Task WritePortalLinkAsync(Uri address, HttpResponse response)
    {
        var link = HtmlEncoder.Default.Encode(address.AbsoluteUri);
        response.StatusCode = StatusCodes.Status403Forbidden;
        response.ContentType = $"{MediaTypeNames.Text.Html}; charset=utf-8";
        return response.WriteAsync($"""
            <!DOCTYPE html>
            <html lang="en"><head><title>DaprDynamo</title><meta http-equiv="refresh" content="0;url={link}"></head>
            <body><p>This port is for the portal's Dapr sidecar. The portal is at <a href="{link}">{link}</a>.</p></body></html>
            """);
    }
}
