using System.Net.Http.Headers;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Http;

/// <summary>Headers, bodies and URLs that all requests to nodes share.</summary>
internal static class NodeRequests
{
    /// <summary>The media type of a stream of changes.</summary>
    internal const string StreamMediaType = "text/event-stream";

    /// <summary>
    /// The <c>Accept</c> header of a watch request. It lists a second media type to work around Dapr 1.18: if the header is exactly
    /// <c>text/event-stream</c>, the sidecar turns the node's errors into 500, and can crash when the caller closes the stream.
    /// </summary>
    internal const string StreamAcceptHeaderValue = StreamMediaType + ", " + ExceptionFactory.ProblemMediaType;

    /// <summary>
    /// Whether a text is printable ASCII, and can therefore be sent in a header. Callers check this first, because HttpClient reports an
    /// invalid header value as a connection failure.
    /// </summary>
    internal static bool IsValidHeaderValue(ReadOnlySpan<char> text) => !text.ContainsAnyExceptInRange(' ', '~');

    /// <summary>Adds the headers with the client's version and, unless it is null, the bearer token.</summary>
    internal static void AddClientHeaders(this HttpRequestMessage request, string? bearerToken)
    {
        request.Headers.TryAddWithoutValidation(ClientVersion.HeaderName, ClientVersion.Current);
        if (bearerToken is not null)
        {
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", bearerToken);
        }
    }

    /// <summary>
    /// Returns an empty body for a write that needs none. If a pooled connection closes before the response, .NET resends a request without
    /// a body up to four times, which could apply the write twice.
    /// </summary>
    internal static HttpContent EmptyBody() => new ByteArrayContent([]);

    /// <summary>Appends a path and query to a base address, and keeps the base address's own path, which a proxy may need.</summary>
    /// <param name="address">The address of a node or the portal.</param>
    /// <param name="pathAndQuery">The path and query, starting with a slash.</param>
    internal static Uri AppendPath(this Uri address, string pathAndQuery)
    {
        // Uri caches AbsoluteUri, but not the result of GetLeftPart.
        var text = address.AbsoluteUri.AsSpan();
        var pathEnd = text.IndexOfAny('?', '#');
        return new(string.Concat((pathEnd < 0 ? text : text[..pathEnd]).TrimEnd('/'), pathAndQuery));
    }
}
