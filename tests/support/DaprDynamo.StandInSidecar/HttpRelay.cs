using System.Net;

namespace DaprDynamo.StandInSidecar;

/// <summary>Copies requests and responses. A request is buffered; a response is relayed as it arrives.</summary>
internal static class HttpRelay
{
    private static readonly HashSet<string> HopByHop = new(StringComparer.OrdinalIgnoreCase)
    {
        "Connection", "Keep-Alive", "Proxy-Connection", "Transfer-Encoding", "TE", "Trailer", "Upgrade", "Host", "Content-Length",
    };

    /// <summary>Buffers a request body. Like daprd, it silently truncates a chunked body at the limit.</summary>
    /// <returns>The body, or null if its Content-Length exceeds the limit.</returns>
    internal static async Task<byte[]?> ReadBodyAsync(HttpRequest request, int maxSizeBytes)
    {
        if (request.ContentLength > maxSizeBytes)
        {
            return null;
        }

        var buffer = new MemoryStream((int)(request.ContentLength ?? 0));
        var part = new byte[64 * 1024];
        while (await request.Body.ReadAsync(part, request.HttpContext.RequestAborted) is > 0 and var count)
        {
            buffer.Write(part, 0, (int)Math.Min(count, maxSizeBytes - buffer.Length));
        }

        return buffer.ToArray();
    }

    /// <summary>Copies all headers except hop-by-hop ones, with names in the canonical capitalization that Go uses.</summary>
    internal static void CopyHeaders(IHeaderDictionary from, HttpRequestMessage to)
    {
        foreach (var (name, values) in from.Where(header => !HopByHop.Contains(header.Key) && !header.Key.StartsWith(':')))
        {
            if (!to.Headers.TryAddWithoutValidation(Canonical(name), (IEnumerable<string?>)values))
            {
                to.Content?.Headers.TryAddWithoutValidation(Canonical(name), (IEnumerable<string?>)values);
            }
        }
    }

    /// <summary>
    /// Relays a response without the application's Content-Length header. The response is therefore chunked, unless the code that calls
    /// this method has already set a length.
    /// </summary>
    internal static async Task CopyResponseAsync(HttpResponseMessage from, HttpContext to)
    {
        to.Response.StatusCode = (int)from.StatusCode;
        foreach (var (name, values) in from.Headers.Concat(from.Content.Headers).Where(header => !HopByHop.Contains(header.Key)))
        {
            to.Response.Headers.Append(Canonical(name), values.ToArray());
        }

        if (from.StatusCode != HttpStatusCode.NotModified)
        {
            // Copy the body, except for a 304, which must have none: Kestrel treats even an empty write as a body.
            await from.Content.CopyToAsync(to.Response.Body, to.RequestAborted);
        }
    }

    internal static HttpRequestMessage CreateRequest(string method, Uri address, Version version, byte[] body, bool hasBody)
    {
        var message = new HttpRequestMessage(new HttpMethod(method), address)
        {
            Version = version,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        if (hasBody)
        {
            message.Content = new ByteArrayContent(body) { Headers = { ContentLength = body.Length } };
        }

        return message;
    }

    private static string Canonical(string name) =>
        string.Join(
            '-', name.Split('-').Select(part => part.Length == 0 ? part : char.ToUpperInvariant(part[0]) + part[1..].ToLowerInvariant()));
}
