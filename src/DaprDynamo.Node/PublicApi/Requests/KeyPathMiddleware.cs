using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Routes requests for a key by their raw request target. ASP.NET Core normalizes paths, which would alter a key such as <c>a//b</c>, and
/// route the key <c>../admin/ring</c> to the admin API.
/// </summary>
internal static class KeyPathMiddleware
{
    /// <summary>The fixed path that routing receives for every key.</summary>
    private const string PlaceholderKeyPath = KeyApi.PathPrefix + "key";

    internal static void UseKeyPaths(this IApplicationBuilder app) => app.Use(static (context, next) =>
    {
        if (FindEncodedKey(context) is not null)
        {
            context.Request.Path = PlaceholderKeyPath;
        }

        return next(context);
    });

    /// <summary>Returns the part of the raw path after <c>/v1/</c>, still percent-encoded; null for any other path.</summary>
    internal static string? FindEncodedKey(HttpContext context) =>
        KeyPath.TryFind(context.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "", out var encodedKey) ? encodedKey : null;
}
