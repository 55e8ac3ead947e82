using System.Net;
using DaprDynamo.Contracts.Connections;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.ServiceDefaults.Logging;

/// <summary>Sends the Seq library's requests with a timeout, and turns each failure into an exception that names its cause.</summary>
/// <param name="completed">
/// Called once a batch of log events has been delivered or dropped. The argument is the reason for dropping it; null if it was delivered.
/// </param>
/// <param name="shutdown">Cancels all requests.</param>
internal sealed class SeqHandler(Action<string?> completed, CancellationToken shutdown) : DelegatingHandler(
    new SocketsHttpHandler
    {
        ConnectCallback = HappyEyeballs.ConnectCallback,
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),

        // Send no trace headers, because a batch of log events belongs to no single trace.
        ActivityHeadersPropagator = null,
    })
{
    private const int TimeoutSeconds = 10;
    private const int MaxResponseSizeBytes = 64 * 1024;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, shutdown);
        timeout.CancelAfter(TimeSpan.FromSeconds(TimeoutSeconds));
        try
        {
            using var response = await base.SendAsync(request, timeout.Token);
            if (response.RequestMessage?.Method != HttpMethod.Post)
            {
                // Treat a redirect as a failure. After a 301, 302 or 303, the handler sends a GET without the events, and a sign-in page
                // would answer that with 200.
                throw new HttpRequestException($"the server redirected the request. Check {HostSettings.SeqServerUrl}");
            }

            return await InterpretSeqResponseAsync(response, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            throw new HttpRequestException(
                shutdown.IsCancellationRequested ? "no response before shutdown" : $"no response within {TimeoutSeconds} seconds");
        }
    }

    private async Task<HttpResponseMessage> InterpretSeqResponseAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var cause = $"the server responded with status {(int)response.StatusCode}";
        switch (response.StatusCode)
        {
            case HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden:
                throw new HttpRequestException($"{cause}. Check that {HostSettings.SeqApiKey} is an API key with the Ingest permission");
            case HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge:
                // Drop the batch and report success to the Seq library. It would otherwise resend the rejected batch for ten minutes, and
                // hold up all later events.
                completed(cause);
                return new HttpResponseMessage(HttpStatusCode.OK);
            case var _ when !response.IsSuccessStatusCode:
                throw new HttpRequestException(cause);
            default:
                // Buffer the response body and pass it on to the Seq library. Seq reports in that body the minimum log level that it
                // accepts for the API key.
                await response.Content.LoadIntoBufferAsync(MaxResponseSizeBytes, cancellationToken);
                var body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
                completed(null);
                return new HttpResponseMessage(response.StatusCode) { Content = new ByteArrayContent(body) };
        }
    }
}
