using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Configuration;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Middleware that removes the bearer token that a sign-on proxy, such as oauth2-proxy, adds to a browser's requests. The portal would
/// otherwise reject and throttle every request as a wrong guess. Without the header, the request is treated like any other from a browser:
/// it needs a sign-in cookie, and <see cref="RequestGuard"/> checks its origin.
/// </summary>
internal sealed class ForeignBearerFilter(RequestDelegate next, PortalOptions options, PortalTokens tokens, INamedClients clients)
{
    /// <summary>
    /// Shorter tokens are left to <see cref="BearerHandler"/>. This filter compares tokens without throttling, so it must not serve to
    /// guess a weak one.
    /// </summary>
    private const int MinForeignTokenLength = 32;

    public Task InvokeAsync(HttpContext context)
    {
        if (HasForeignToken(context))
        {
            context.Request.Headers.Remove(HeaderNames.Authorization);
        }

        return next(context);
    }

    private bool HasForeignToken(HttpContext context)
    {
        if (!CrossOriginGuard.IsFromBrowser(context.Request))
        {
            return false;
        }

        if (BearerHandler.GetToken(context) is not { Length: >= MinForeignTokenLength } token)
        {
            return false;
        }

        // A page of another application may send a named client's token. The portal's own pages send the sign-in cookie.
        var isSignedIn = options.RequiresSignIn && context.Request.Cookies.Keys.Any(SignInCookie.IsSignInCookieName);
        var mayBeClientToken = !isSignedIn && clients.MayHaveSent(context);
        return !mayBeClientToken && (tokens.Users.Find(token) ?? tokens.Scrapers.Find(token)) is null;
    }
}
