using System.Globalization;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.HostTests.Portal.Proxy;

/// <summary>An in-process fake node that serves only the key API, with a handler that the test supplies.</summary>
internal sealed class ScriptedNode : IAsyncDisposable
{
    private readonly WebApplication _host;

    private ScriptedNode(WebApplication host) => _host = host;

    internal string Address => _host.Urls.First();

    internal static async Task<ScriptedNode> StartAsync(RequestDelegate handler)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        var host = builder.Build();
        host.Map("/v1/{**key}", context => AsksOnlyForTime(context.Request) ? TellTimeAsync(context.Response) : handler(context));
        await host.StartAsync();
        return new ScriptedNode(host);
    }

    /// <summary>
    /// Writes a <c>position</c> event, which carries only an ID to resume from. Starts the event stream if this is its first event.
    /// </summary>
    internal static Task WritePositionAsync(HttpContext context, string id)
    {
        if (!context.Response.HasStarted)
        {
            context.Response.ContentType = "text/event-stream; charset=utf-8";
        }

        return context.Response.WriteAsync($"id: {id}\nevent: position\ndata: {{}}\n\n", context.RequestAborted);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        await _host.DisposeAsync();
    }

    private static bool AsksOnlyForTime(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Headers.IfNoneMatch == "*" && request.Headers.ContainsKey(KeyApi.ClusterTimeHeader);

    private static Task TellTimeAsync(HttpResponse response)
    {
        response.StatusCode = StatusCodes.Status304NotModified;
        response.Headers[KeyApi.ClusterTimeHeader] = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);
        return Task.CompletedTask;
    }
}
