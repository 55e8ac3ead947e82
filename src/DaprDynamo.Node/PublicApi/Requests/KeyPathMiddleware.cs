using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>The request feature that carries the key from the raw request target to the endpoint.</summary>
/// <param name="EncodedKey">The part of the path after <c>/v1/</c>, still percent-encoded.</param>
internal sealed record KeyPathFeature(string EncodedKey);

/// <summary>
/// Extracts the key from the raw request target before routing. ASP.NET Core normalizes paths, which would alter a key such as <c>a//b</c>,
/// and route the key <c>../admin/ring</c> to the admin API.
/// </summary>
internal static class KeyPathMiddleware
{
    /// <summary>The fixed path that routing receives for every key.</summary>
    private const string PlaceholderKeyPath = KeyApi.PathPrefix + "key";

    internal static void UseKeyPaths(this IApplicationBuilder app) => app.Use(static (context, next) =>
    {
        var target = context.Features.Get<IHttpRequestFeature>()?.RawTarget;
        if (target is not null && KeyPath.TryFind(target, out var encodedKey))
        {
            context.Features.Set(new KeyPathFeature(encodedKey));
            context.Request.Path = PlaceholderKeyPath;
        }

        return next(context);
    });
}
