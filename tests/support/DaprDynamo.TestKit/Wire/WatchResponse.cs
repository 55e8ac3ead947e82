using System.Net;
using System.Net.ServerSentEvents;

namespace DaprDynamo.TestKit.Wire;

/// <summary>
/// The HTTP response to a watch request. Its events are read with .NET's server-sent events parser, which ignores an event ID without data,
/// as the parser on npm does.
/// </summary>
public sealed class WatchResponse : IDisposable
{
    /// <summary>The request headers with which a browser's <c>EventSource</c> opens a watch, one per line.</summary>
    public const string BrowserRequestHeaders = "Accept: text/event-stream\nCache-Control: no-cache";

    /// <summary>The request headers with which the current .NET client opens a watch.</summary>
    public const string CurrentClientRequestHeaders = "Accept: text/event-stream, application/problem+json";

    /// <summary>The request headers with which a plain client, such as curl, opens a watch.</summary>
    public const string PlainClientRequestHeaders = "Accept: text/event-stream";

    private readonly IAsyncEnumerator<SseItem<string>> _events;

    private WatchResponse(HttpResponseMessage message, Stream body)
    {
        Message = message;
        _events = SseParser.Create(body).EnumerateAsync().GetAsyncEnumerator();
    }

    /// <summary>The underlying HTTP response, from which tests read the headers.</summary>
    public HttpResponseMessage Message { get; }

    /// <summary>The status code.</summary>
    public HttpStatusCode Status => Message.StatusCode;

    /// <summary>Requests <c>GET /v1</c>, and returns when the response headers have arrived.</summary>
    /// <param name="http">A client with a base address.</param>
    /// <param name="headers">The request headers, one per line.</param>
    public static async Task<WatchResponse> OpenAsync(HttpClient http, string headers = CurrentClientRequestHeaders)
    {
        ArgumentNullException.ThrowIfNull(http);
        ArgumentNullException.ThrowIfNull(headers);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1");
        foreach (var header in headers.Split('\n').Select(line => line.Split(": ", 2)))
        {
            request.Headers.Add(header[0], header[1]);
        }

        var message = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return new WatchResponse(message, await message.Content.ReadAsStreamAsync());
    }

    /// <summary>Reads the next event.</summary>
    /// <exception cref="EndOfStreamException">The stream has ended.</exception>
    public async Task<SseItem<string>> NextAsync() =>
        await _events.MoveNextAsync().AsTask().WithTimeoutAsync() ? _events.Current : throw new EndOfStreamException();

    /// <summary>Reads the remaining events until the stream ends.</summary>
    /// <exception cref="IOException">The connection was aborted.</exception>
    public Task<List<SseItem<string>>> ReadToEndAsync() => ReadAllAsync().WithTimeoutAsync(() => "The stream does not end.");

    /// <inheritdoc/>
    public void Dispose() => Message.Dispose();

    private async Task<List<SseItem<string>>> ReadAllAsync()
    {
        var events = new List<SseItem<string>>();
        while (await _events.MoveNextAsync())
        {
            events.Add(_events.Current);
        }

        return events;
    }
}
