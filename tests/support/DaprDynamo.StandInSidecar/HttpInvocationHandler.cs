using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.StandInSidecar;

/// <summary>
/// Implements HTTP service invocation: from an application to the target's sidecar, and from there to the target application.
/// </summary>
internal sealed class HttpInvocationHandler(SidecarOptions options, ConsulNameResolver resolver, AppChannel app) : IDisposable
{
    /// <summary>
    /// The header that carries the caller's app ID between sidecars. It also distinguishes HTTP invocations from gRPC calls.
    /// </summary>
    internal const string CallerHeader = "stand-in-caller";

    private const string InvokePrefix = "/v1.0/invoke/";
    private const string MethodPrefix = "/method/";

    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        EnableMultipleHttp2Connections = true,
        ActivityHeadersPropagator = null,
    });

    public void Dispose() => _http.Dispose();

    /// <summary>Handles an invocation that arrived on the sidecar's HTTP API.</summary>
    /// <returns>False if the request is not an invocation.</returns>
    internal async Task<bool> TryHandleAsync(HttpContext context)
    {
        if (ParseTarget(context.Request) is not var (appId, pathAndQuery))
        {
            return false;
        }

        if (await HttpRelay.ReadBodyAsync(context.Request, options.MaxBodySizeBytes) is not { } body)
        {
            await InvocationError.TooLarge.WriteAsync(context, appId);
            return true;
        }

        var (response, error) = await InvokeAsync(context, appId, pathAndQuery, body);
        using (response)
        {
            if (response is { StatusCode: >= HttpStatusCode.BadRequest } && context.Request.Headers.TransferEncoding.Count == 0)
            {
                // Buffer an error response, as daprd does for its retry policy, unless the request is chunked and so cannot be repeated.
                await response.Content.LoadIntoBufferAsync(context.RequestAborted);
                context.Response.ContentLength = (await response.Content.ReadAsByteArrayAsync(context.RequestAborted)).Length;
            }

            await (response is not null ? HttpRelay.CopyResponseAsync(response, context) : error!.WriteAsync(context, appId));
        }

        return true;
    }

    /// <summary>Handles an invocation from another sidecar by calling the local application.</summary>
    internal async Task HandleFromSidecarAsync(HttpContext context)
    {
        var body = (await HttpRelay.ReadBodyAsync(context.Request, int.MaxValue))!;
        var caller = context.Request.Headers[CallerHeader].ToString();
        context.Request.Headers.Remove(CallerHeader);
        var (response, error) = await app.CallAsync(
            context.Request, context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget, body, caller, context.RequestAborted);
        using (response)
        {
            if (response is not null)
            {
                await HttpRelay.CopyResponseAsync(response, context);
                return;
            }

            context.Response.StatusCode = error!.Status;
            context.Response.Headers[InvocationError.ErrorHeaderName] = error.Message;
        }
    }

    private static (string AppId, string PathAndQuery)? ParseTarget(HttpRequest request)
    {
        var raw = request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var queryStart = raw.IndexOf('?', StringComparison.Ordinal);
        var (path, query) = queryStart < 0 ? (raw, "") : (raw[..queryStart], raw[queryStart..]);
        if (path.StartsWith(InvokePrefix, StringComparison.Ordinal))
        {
            var method = path.IndexOf(MethodPrefix, InvokePrefix.Length, StringComparison.Ordinal);
            return method < 0 ? null : (path[InvokePrefix.Length..method], InvokedPath.Of(path[(method + MethodPrefix.Length)..], query));
        }

        return request.Headers["dapr-app-id"] is [{ Length: > 0 } appId] ? (appId, InvokedPath.Of(path.TrimStart('/'), query)) : null;
    }

    private async Task<(HttpResponseMessage? Answer, InvocationError? Error)> InvokeAsync(
        HttpContext context, string appId, string pathAndQuery, byte[] body)
    {
        if (appId == options.AppId)
        {
            // Like daprd, look the app ID up in Consul even if it is this sidecar's own, in which case the resulting address is not used.
            if ((await ResolveAsync(appId, context.RequestAborted)).Error is { } resolutionError)
            {
                return (null, resolutionError);
            }

            return await app.CallAsync(context.Request, pathAndQuery, body, callerId: null, context.RequestAborted);
        }

        var policy = options.Resiliency.For(appId);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        if (policy.Timeout is { } timeout)
        {
            limit.CancelAfter(timeout);
        }

        try
        {
            for (var retries = 0; ; retries++)
            {
                var (response, error) = await CallAsync(context.Request, appId, pathAndQuery, body, limit.Token);
                if (response is not null || !error!.IsUnavailable || retries == policy.MaxRetries)
                {
                    return (response, error?.AfterRetries(appId, error.IsUnavailable ? retries : 0));
                }

                await Task.Delay(policy.RetryAfter, limit.Token);
            }
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return (null, InvocationError.TimedOut);
        }
    }

    private async Task<(HttpResponseMessage? Answer, InvocationError? Error)> CallAsync(
        HttpRequest request, string appId, string pathAndQuery, byte[] body, CancellationToken cancellationToken)
    {
        var (sidecar, resolutionError) = await ResolveAsync(appId, cancellationToken);
        if (sidecar is null)
        {
            return (null, resolutionError);
        }

        using var message = HttpRelay.CreateRequest(
            request.Method,
            new Uri(sidecar, pathAndQuery),
            HttpVersion.Version20,
            body,
            hasBody: body.Length > 0 || request.ContentLength is not null);
        HttpRelay.CopyHeaders(request.Headers, message);
        message.Headers.Add(CallerHeader, options.AppId);
        try
        {
            var response = await _http.SendAsync(message, cancellationToken);
            if (!response.Headers.TryGetValues(InvocationError.ErrorHeaderName, out var failure))
            {
                return (response, null);
            }

            response.Dispose();
            return (null, new InvocationError((int)response.StatusCode, failure.First()));
        }
        catch (HttpRequestException failure)
        {
            return (null, failure.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused }
                ? InvocationError.SidecarUnreachable(sidecar)
                : InvocationError.SidecarLost);
        }
    }

    private async Task<(Uri? Sidecar, InvocationError? Error)> ResolveAsync(string appId, CancellationToken cancellationToken)
    {
        try
        {
            var sidecar = await resolver.ResolveAsync(appId, cancellationToken);
            return (sidecar, sidecar is null ? InvocationError.NoHealthyService(appId) : null);
        }
        catch (HttpRequestException failure)
        {
            return (null, InvocationError.NameUnresolved(failure.Message));
        }
    }
}
