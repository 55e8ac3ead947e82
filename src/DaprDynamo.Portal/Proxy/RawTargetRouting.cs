using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// Middleware that routes every request below <c>/v1/</c> by its raw request target. Routing would otherwise use the normalized path, and a
/// key such as <c>../members</c> or <c>a//b</c> would reach another endpoint.
/// </summary>
internal static class RawTargetRouting
{
    /// <summary>The route pattern of single-key requests. Logs show it instead of the path.</summary>
    internal const string KeyRoutePattern = KeyApi.PathPrefix + "{key}";

    private const string PlaceholderKeyPath = KeyApi.PathPrefix + "key";

    internal static void UseRawTargetRouting(this IApplicationBuilder app) => app.Use(static (context, next) =>
    {
        if (RawTargetOf(context) is { } target && !KeyPath.IsOfManyKeys(target))
        {
            context.Request.Path = PlaceholderKeyPath;
        }

        return next(context);
    });

    /// <summary>Returns the raw request target, in origin or absolute form; null if the request is not for the key API.</summary>
    internal static string? RawTargetOf(HttpContext context) =>
        context.Features.Get<IHttpRequestFeature>()?.RawTarget is { } target
        && (KeyPath.TryFind(target, out _) || KeyPath.IsOfManyKeys(target))
            ? target
            : null;
}
