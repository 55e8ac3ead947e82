using DaprDynamo.HttpApi.Requests;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.HttpApi;

public static class RequestReporting
{
    /// <summary>
    /// Adds the outermost middleware of a node or a portal: HEAD support, correlation IDs, request logging, and the reporting of requests
    /// to the registered <see cref="IKeyRequestObserver"/> services.
    /// </summary>
    public static IApplicationBuilder UseRequestReporting(this IApplicationBuilder app)
    {
        var services = app.ApplicationServices;
        var log = new RequestLog(services.GetRequiredService<Serilog.ILogger>());
        IKeyRequestObserver[] observers = [.. services.GetServices<IKeyRequestObserver>()];
        var time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        var identity = services.GetRequiredService<ServiceIdentity>();
        return app.Use(next => new RequestMiddleware(next, identity, log, observers, time).InvokeAsync);
    }
}
