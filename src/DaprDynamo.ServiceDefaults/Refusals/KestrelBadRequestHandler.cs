using System.Diagnostics;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.ServiceDefaults.Refusals;

/// <summary>
/// Adds problem details to requests that Kestrel rejects before any middleware runs, such as a URL with <c>%00</c> or a header without a
/// colon. Kestrel responds to these with an empty body, and its only hook is a diagnostic event just before that response. On that event,
/// this class writes its own response to the connection and discards Kestrel's.
/// </summary>
internal sealed class KestrelBadRequestHandler : IObserver<KeyValuePair<string, object?>>, IDisposable
{
    private const string EventName = "Microsoft.AspNetCore.Server.Kestrel.BadRequest";

    // The "type" of the error responses that this class writes. It must match the type that the node and the portal use for other bad
    // requests.
    private const string ProblemType = "urn:daprdynamo:problem:bad-request";

    private readonly IDisposable _subscription;

    public KestrelBadRequestHandler(DiagnosticListener diagnostics) =>
        _subscription = diagnostics.Subscribe(this, static name => name == EventName);

    /// <summary>Connection middleware that wraps the output, so that Kestrel's response can be replaced later.</summary>
    internal static async Task ConnectAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var transport = connection.Transport;
        var output = new ReplaceableOutput(transport.Output);
        connection.Features.Set(output);
        connection.Transport = new ReplaceableTransport(transport.Input, output);
        try
        {
            await next(connection);
        }
        finally
        {
            connection.Transport = transport;
        }
    }

    /// <inheritdoc/>
    public void OnNext(KeyValuePair<string, object?> value)
    {
        // Replace Kestrel's response only on unencrypted HTTP/1.x connections, because raw HTTP/1.1 bytes would corrupt a TLS or HTTP/2
        // connection.
        if (value.Value is IFeatureCollection request
            && request.Get<IBadRequestExceptionFeature>()?.Error is BadHttpRequestException error
            && request.Get<IHttpResponseFeature>() is { HasStarted: false }
            && request.Get<ITlsHandshakeFeature>() is null
            && request.Get<IHttpRequestFeature>() is { } requestFeature && !HttpProtocol.IsHttp2(requestFeature.Protocol)
            && request.Get<ReplaceableOutput>() is { } output)
        {
            output.ReplaceResponse(BuildResponse(error, hasBody: !HttpMethods.IsHead(requestFeature.Method)));
        }
    }

    /// <inheritdoc/>
    public void OnCompleted()
    {
    }

    /// <inheritdoc/>
    public void OnError(Exception error)
    {
    }

    /// <inheritdoc/>
    public void Dispose() => _subscription.Dispose();

    private static byte[] BuildResponse(BadHttpRequestException error, bool hasBody)
    {
        var title = ReasonPhrases.GetReasonPhrase(error.StatusCode);
        var body = ProblemJson.Serialize(ProblemType, error.StatusCode, error.Message, ActivityTraceId.CreateRandom().ToHexString());
        var head = string.Create(
            System.Globalization.CultureInfo.InvariantCulture,
            $"HTTP/1.1 {error.StatusCode} {title}\r\nContent-Type: application/problem+json\r\nContent-Length: {body.Length}\r\n"
            + $"Cache-Control: {StandardResponseHeaders.NoStore}\r\nConnection: close\r\nDate: {DateTimeOffset.UtcNow:R}\r\n\r\n");
        return [.. Encoding.ASCII.GetBytes(head), .. hasBody ? body.Span : []];
    }
}
