using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Transforms;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>How a reverse proxy forwards the path prefix under which it serves the portal.</summary>
public enum PathHandling
{
    /// <summary>Strips the prefix and reports it in <c>X-Forwarded-Prefix</c>, as YARP does.</summary>
    StripAndForwardPrefix,

    /// <summary>Strips the prefix and sends no forwarded headers.</summary>
    StripPrefix,

    /// <summary>Forwards the path unchanged, including the prefix.</summary>
    KeepPrefix,
}

/// <summary>An in-process reverse proxy that serves a portal under <c>/dynamo</c> and returns 404 for all other paths.</summary>
internal sealed class FrontProxy : IAsyncDisposable
{
    internal const string Path = "/dynamo";

    private readonly WebApplication _host;

    private FrontProxy(WebApplication host) => _host = host;

    /// <summary>The portal's URL through the proxy, including the path prefix.</summary>
    internal Uri Address => new($"{_host.Urls.First()}{Path}/");

    internal static async Task<FrontProxy> StartAsync(Uri portal, PathHandling handling)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddHttpForwarder();
        var host = builder.Build();
        host.Use((context, next) =>
        {
            var request = context.Request;
            if (!request.Path.StartsWithSegments(Path, out var prefix, out var remainingPath))
            {
                context.Response.StatusCode = StatusCodes.Status404NotFound;
                return Task.CompletedTask;
            }

            if (handling != PathHandling.KeepPrefix)
            {
                request.PathBase = prefix;
                request.Path = remainingPath;
            }

            return next(context);
        });
        host.UseRouting();
        host.MapForwarder("/{**rest}", portal.ToString(), transforms =>
        {
            transforms.UseDefaultForwarders = handling == PathHandling.StripAndForwardPrefix;
            transforms.AddOriginalHost(useOriginal: handling != PathHandling.StripAndForwardPrefix);
        });
        await host.StartAsync();
        return new FrontProxy(host);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        await _host.DisposeAsync();
    }
}
