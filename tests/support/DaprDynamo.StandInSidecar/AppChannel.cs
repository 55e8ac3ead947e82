using System.Net.Sockets;

namespace DaprDynamo.StandInSidecar;

/// <summary>The sidecar's channel to its local application, which is the last hop of every HTTP invocation.</summary>
internal sealed class AppChannel(SidecarOptions options, AppHealthMonitor health) : IDisposable
{
    private const string NoTrace = "00-00000000000000000000000000000000-0000000000000000-00";

    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        EnableMultipleHttp2Connections = true,
        ActivityHeadersPropagator = null,
    });

    private volatile bool _isListening;

    public void Dispose() => _http.Dispose();

    /// <summary>
    /// Calls the application. Returns its response, whatever the status, or an error if the sidecar could not complete the call.
    /// </summary>
    /// <param name="request">The incoming request, whose method and headers are forwarded.</param>
    /// <param name="pathAndQuery">The path and query string to call.</param>
    /// <param name="body">The buffered request body.</param>
    /// <param name="callerId">The app ID of the calling sidecar, or null if the application invokes itself.</param>
    internal async Task<(HttpResponseMessage? Answer, InvocationError? Error)> CallAsync(
        HttpRequest request, string pathAndQuery, byte[] body, string? callerId, CancellationToken cancellationToken)
    {
        if (!health.IsHealthy)
        {
            return (null, InvocationError.AppUnhealthy);
        }

        var address = new Uri(options.App, pathAndQuery);
        using var message = HttpRelay.CreateRequest(
            request.Method, address, options.AppHttpVersion, body, hasBody: body.Length > 0 || request.ContentLength is not null);
        HttpRelay.CopyHeaders(request.Headers, message);
        SetHeaders(message, callerId);
        try
        {
            var response = await _http.SendAsync(message, cancellationToken);
            if (!response.IsSuccessStatusCode && callerId is not null && IsServerSentEvents(request))
            {
                // Replace the application's error response with Dapr's own error. For a request for server-sent events, daprd relays only a
                // successful response to the calling sidecar.
                response.Dispose();
                return (null, InvocationError.NoStream);
            }

            return (response, null);
        }
        catch (HttpRequestException failure) when (
            failure.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            return (null, InvocationError.AppUnreachable(request.Method, address, "connection refused"));
        }
        catch (HttpRequestException)
        {
            return (null, InvocationError.AppFailed(request.Method, address));
        }
    }

    /// <summary>
    /// Returns whether the application has started listening. After the first successful connection, the result is cached.
    /// </summary>
    internal async Task<bool> IsListeningAsync(CancellationToken cancellationToken)
    {
        if (_isListening)
        {
            return true;
        }

        try
        {
            using var socket = new TcpClient();
            await socket.ConnectAsync(options.App.Host, options.App.Port, cancellationToken);
            _isListening = true;
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns whether daprd would treat the request as one for server-sent events: only if the first Accept header is exactly that media
    /// type. For any other request, daprd relays the application's error status unchanged.
    /// </summary>
    private static bool IsServerSentEvents(HttpRequest request) =>
        string.Equals(request.Headers.Accept.FirstOrDefault()?.Trim(), "text/event-stream", StringComparison.OrdinalIgnoreCase);

    /// <summary>Sets the headers that daprd adds. The caller and forwarding headers are set only on calls from another sidecar.</summary>
    private void SetHeaders(HttpRequestMessage message, string? callerId)
    {
        foreach (var name in (string[])["Dapr-Api-Token", "Dapr-App-Id", "Traceparent", "Tracestate", "Accept-Encoding"])
        {
            message.Headers.Remove(name);
        }

        if (callerId is not null)
        {
            foreach (var name in (string[])["Dapr-Caller-App-Id", "Dapr-Callee-App-Id", "Dapr-Caller-Namespace"])
            {
                message.Headers.Remove(name);
            }

            message.Headers.Add("Dapr-Caller-App-Id", callerId);
            message.Headers.Add("Dapr-Callee-App-Id", options.AppId);
            message.Headers.Add("Dapr-Caller-Namespace", "default");
            message.Headers.TryAddWithoutValidation("Forwarded", $"for={options.Host};by={options.Host};host={options.AppId}");
            message.Headers.Add("X-Forwarded-For", options.Host);
            message.Headers.Add("X-Forwarded-Host", options.AppId);
        }

        message.Headers.Add("Traceparent", NoTrace);
        message.Headers.Add("Accept-Encoding", "gzip");
        if (options.AppApiToken is { } token)
        {
            message.Headers.Add("Dapr-Api-Token", token);
        }
    }
}
