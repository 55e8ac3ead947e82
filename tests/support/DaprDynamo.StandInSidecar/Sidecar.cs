using System.Globalization;
using System.Net;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace DaprDynamo.StandInSidecar;

/// <summary>
/// Builds the fake sidecar's host. It has an HTTP and a gRPC port for its application, and an internal port for other sidecars.
/// </summary>
internal static class Sidecar
{
    internal const string TokenHeader = "dapr-api-token";

    private static readonly object FromSidecar = new();

    internal static WebApplication Build(SidecarOptions options)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddSimpleConsole().SetMinimumLevel(LogLevel.Warning);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            var api = IPAddress.Parse(options.ApiListenAddress ?? options.Host);
            kestrel.Listen(api, options.HttpPort);
            kestrel.Listen(api, options.GrpcPort, static listen => listen.Protocols = HttpProtocols.Http2);
            kestrel.Listen(IPAddress.Parse(options.InternalListenAddress ?? options.Host), options.InternalPort, static listen =>
            {
                listen.Protocols = HttpProtocols.Http2;
                listen.Use(static next => connection =>
                {
                    connection.Items[FromSidecar] = true;
                    return next(connection);
                });
            });
            kestrel.Limits.MaxRequestBodySize = null;

            // Allow twice the configured size, because daprd also accepts somewhat larger headers than its read buffer.
            kestrel.Limits.MaxRequestHeadersTotalSize = 2 * options.ReadBufferSizeBytes;
            kestrel.Limits.Http2.MaxRequestHeaderFieldSize = kestrel.Limits.MaxRequestHeadersTotalSize;
            kestrel.Limits.MaxRequestLineSize = Math.Max(2 * options.ReadBufferSizeBytes, 8 * 1024);
        });
        builder.Services.AddSingleton(options);
        builder.Services.AddSingleton<ConsulNameResolver>().AddHostedService(provider => provider.GetRequiredService<ConsulNameResolver>());
        builder.Services.AddSingleton<AppHealthMonitor>().AddHostedService(provider => provider.GetRequiredService<AppHealthMonitor>());
        builder.Services.AddSingleton<AppChannel>();
        builder.Services.AddSingleton<HttpInvocationHandler>();
        builder.Services.AddSingleton<GrpcProxy>().AddSingleton<IServiceMethodProvider<GrpcProxy>, GrpcProxyMethodProvider>();

        // Set IgnoreUnknownServices, because gRPC's own handler for unknown services would otherwise intercept the calls that the proxy
        // must get.
        builder.Services.AddGrpc(static grpc =>
        {
            grpc.IgnoreUnknownServices = true;
            grpc.MaxReceiveMessageSize = null;
        });
        var app = builder.Build();
        app.MapWhen(
            static context =>
                HttpProtocol.IsHttp2(context.Request.Protocol) && !context.Request.Headers.ContainsKey(HttpInvocationHandler.CallerHeader),
            static grpc => grpc.UseRouting().UseEndpoints(static endpoints =>
            {
                endpoints.MapGrpcService<GrpcApi>();
                endpoints.MapGrpcService<GrpcProxy>();
            }));
        var invocations = app.Services.GetRequiredService<HttpInvocationHandler>();
        var ownApp = app.Services.GetRequiredService<AppChannel>();
        app.Run(context =>
            IsFromSidecar(context)
                ? invocations.HandleFromSidecarAsync(context)
                : HandleApiRequestAsync(context, options, invocations, ownApp));
        return app;
    }

    /// <summary>Returns whether a request arrived on the internal port, which only other sidecars use.</summary>
    internal static bool IsFromSidecar(HttpContext context) =>
        context.Features.Get<IConnectionItemsFeature>()?.Items.ContainsKey(FromSidecar) == true;

    private static async Task HandleApiRequestAsync(
        HttpContext context, SidecarOptions options, HttpInvocationHandler invocations, AppChannel ownApp)
    {
        var path = context.Request.Path.Value ?? "";
        if (path is "/v1.0/healthz" or "/v1.0/healthz/outbound")
        {
            // /healthz succeeds only once the application listens. /healthz/outbound does not wait for it.
            context.Response.StatusCode = path == "/v1.0/healthz/outbound" || await ownApp.IsListeningAsync(context.RequestAborted)
                ? StatusCodes.Status204NoContent
                : StatusCodes.Status500InternalServerError;
            return;
        }

        if (options.ApiToken is { } token && context.Request.Headers[TokenHeader] != token)
        {
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            context.Response.ContentType = "text/plain";
            await context.Response.WriteAsync("invalid api token");
            return;
        }

        if (path == "/v1.0/metadata")
        {
            await context.Response.WriteAsJsonAsync(
                new
                {
                    id = options.AppId,
                    runtimeVersion = "fallback",
                    appConnectionProperties = new { port = options.App.Port.ToString(CultureInfo.InvariantCulture) },
                });
            return;
        }

        if (!await invocations.TryHandleAsync(context))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
        }
    }
}
