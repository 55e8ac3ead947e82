using System.Net;

namespace DaprDynamo.Client.Http;

/// <summary>
/// The innermost handler, which sends the attempts of a <see cref="BlockingCall"/> synchronously. The handlers before it see an
/// asynchronous request, because most of them override only <c>SendAsync</c>, and <c>Send</c> would skip them.
/// </summary>
/// <param name="primary">The source of the settings of <see cref="BlockingConnections"/>; null to send through the inner handler.</param>
internal sealed class BlockingSendHandler(SocketsHttpHandler? primary) : DelegatingHandler
{
    private readonly Lazy<Sender>? _connections = primary is null ? null : new(() => new(BlockingConnections.CreateLike(primary)));

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        BlockingCall.Of(request) is { } call && SupportsSend(InnerHandler) && SupportsSend(request)
            ? call.SendAsync(() => SendAndBuffer(request, cancellationToken))
            : base.SendAsync(request, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing && _connections is { IsValueCreated: true })
        {
            _connections.Value.Dispose();
        }

        base.Dispose(disposing);
    }

    // A subclass of HttpClientHandler may override only SendAsync, and the mobile platforms' HttpClientHandler has no Send.
    private static bool SupportsSend(HttpMessageHandler? handler) => handler is SocketsHttpHandler
        || (handler?.GetType() == typeof(HttpClientHandler)
            && (OperatingSystem.IsLinux() || OperatingSystem.IsWindows() || OperatingSystem.IsMacOS()));

    // An application's handler may have asked for HTTP/2, or replaced the body with one that can only be written asynchronously.
    private static bool SupportsSend(HttpRequestMessage request) =>
        request.Version == HttpVersion.Version11
        && request.VersionPolicy != HttpVersionPolicy.RequestVersionOrHigher
        && (request.Content is null || request.Content.GetType() == typeof(ByteArrayContent));

    private HttpResponseMessage SendAndBuffer(HttpRequestMessage request, CancellationToken cancellationToken) =>
        ConnectionStream.WithoutThreadPool(() =>
        {
            var response = _connections?.Value.SendNow(request, cancellationToken) ?? Send(request, cancellationToken);
            try
            {
                // Buffer the body now, because the synchronous methods of a response body cannot be cancelled.
                response.Content.ReadAsByteArrayAsync(cancellationToken).GetAwaiter().GetResult();
                return response;
            }
            catch
            {
                response.Dispose();
                throw;
            }
        });

    /// <summary>Exposes a handler's <c>Send</c>. <see cref="HttpMessageInvoker"/> would count each request a second time.</summary>
    private sealed class Sender(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        internal HttpResponseMessage SendNow(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Send(request, cancellationToken);
    }
}
