using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;

namespace DaprDynamo.Portal.Access;

/// <summary>The routes for signing in and out.</summary>
internal static class SignInPaths
{
    internal const string SignIn = "/sign-in";
    internal const string SignOut = "/sign-out";
    internal const string OidcStart = "/sign-in/oidc";
    internal const string OidcCallback = "/signin-oidc";
    internal const string ReturnUrlParameter = "returnUrl";
    internal const string FailureParameter = "failure";

    // Only used to normalize and escape a path. No request is sent to it.
    private static readonly Uri PlaceholderOrigin = new("http://localhost");

    /// <summary>
    /// Returns the path and query to open after a sign-in: the return URL if it is local, and otherwise the overview. The result is valid
    /// in a Location header. It has no scheme and host, which a proxy may have changed.
    /// </summary>
    internal static string ResolveReturnUrl(HttpRequest request, string? returnUrl)
    {
        var overview = $"{request.PathBase}/";
        if (!IsLocal(returnUrl) || !Uri.TryCreate(PlaceholderOrigin, returnUrl, out var target))
        {
            return overview;
        }

        // Check again, because normalization turns /.//host into //host. Also remove any ttl parameter, so that the redirect cannot extend
        // a key's expiry (CSRF): another site can choose the return URL, and the browser may report the request as same-origin.
        return IsLocal(target.PathAndQuery)
            ? KeyQuery.ReplaceParameter(target.PathAndQuery, KeyApi.TimeToLiveParameter, encodedValue: null)
            : overview;
    }

    private static bool IsLocal(string? url) => url is ['/', not ('/' or '\\'), ..] or "/";
}
