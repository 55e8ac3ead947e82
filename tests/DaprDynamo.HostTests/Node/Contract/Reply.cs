using System.Text;
using System.Text.Json.Nodes;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>A buffered response of a node.</summary>
internal sealed record Reply(HttpMethod Method, string Target, int Status, string? MediaType, string? ETag, string Text)
{
    internal JsonNode Json => JsonNode.Parse(Text)!;

    internal string this[string property] => (string?)Json[property] ?? throw new KeyNotFoundException($"No '{property}' in {this}");

    internal static async Task<Reply> ReadAsync(HttpResponseMessage response) => new(
        response.RequestMessage!.Method,
        response.RequestMessage.RequestUri!.PathAndQuery,
        (int)response.StatusCode,
        response.Content.Headers.ContentType?.MediaType,
        response.Headers.ETag?.ToString(),
        await response.Content.ReadAsStringAsync());
}

internal static class ReplyExtensions
{
    /// <summary>Sends a request such as <c>GET /v1/a</c>, with headers such as <c>If-Match: *</c>.</summary>
    internal static Task<Reply> CallAsync(this HttpClient http, string line, string? body = null, params string[] headers) =>
        http.CallWithBytesAsync(line, body is null ? null : Encoding.UTF8.GetBytes(body), headers);

    internal static async Task<Reply> CallWithBytesAsync(this HttpClient http, string line, byte[]? body, params string[] headers)
    {
        using var response = await http.OpenAsync(line, body, headers);
        return await Reply.ReadAsync(response);
    }

    /// <summary>Sends a request given as "METHOD path", and returns as soon as the response's headers have arrived.</summary>
    internal static async Task<HttpResponseMessage> OpenAsync(this HttpClient http, string line, byte[]? body, params string[] headers)
    {
        var parts = line.Split(' ', 2);
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), parts[1]);
        request.Content = body is null ? null : new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } };
        foreach (var header in headers.Select(header => header.Split(": ", 2)))
        {
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
            if (header is ["Content-Type", var mediaType])
            {
                request.Content?.Headers.ContentType = new(mediaType);
            }
        }

        return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
