using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;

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
        if (RequestDescription.Of(context.Request).EncodedKey is not null)
        {
            context.Request.Path = PlaceholderKeyPath;
        }

        return next(context);
    });
}
