using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;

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
        if (RequestDescription.Of(context.Request).EncodedKey is not null)
        {
            context.Request.Path = PlaceholderKeyPath;
        }

        return next(context);
    });
}
