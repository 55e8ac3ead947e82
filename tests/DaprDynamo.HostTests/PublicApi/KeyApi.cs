using System.Net.Http.Headers;
using System.Text;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>
/// A minimal HTTP client for the public API. It shares no code with the product, so that a bug in the product's client or contracts cannot
/// mask a bug in the server.
/// </summary>
/// <param name="http">The client that sends the requests.</param>
/// <param name="address">The server's scheme, host and port.</param>
/// <param name="prefix">A prefix for every path, sent unchanged, for an API that is not served at the root.</param>
public sealed class KeyApi(HttpClient http, Uri address, string prefix = "")
{
    // Dot segments and double slashes can be part of a key, so the path must be sent without normalization.
    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };

    public Uri Address { get; } = address;

    /// <summary>Returns the path of a key, with all reserved characters percent-encoded.</summary>
    public static string PathOf(string key) => "/v1/" + Uri.EscapeDataString(key);

    /// <summary>Reads a key.</summary>
    public Task<ApiTestResponse> GetAsync(string key, string query = "") => SendAsync(HttpMethod.Get, PathOf(key) + query);

    /// <summary>Creates a key with a value given as JSON text.</summary>
    public Task<ApiTestResponse> PostAsync(string key, string valueJson, string query = "") =>
        SendAsync(HttpMethod.Post, PathOf(key) + query, $$"""{"value":{{valueJson}}}""");

    /// <summary>Writes a value, given as JSON text, with the causal context (<c>clock</c>) of the version that it replaces.</summary>
    public Task<ApiTestResponse> PutAsync(string key, string valueJson, string clock, string query = "") =>
        SendAsync(HttpMethod.Put, PathOf(key) + query, $$"""{"value":{{valueJson}},"clock":"{{clock}}"}""");

    /// <summary>Deletes a key.</summary>
    public Task<ApiTestResponse> DeleteAsync(string key, string query = "") => SendAsync(HttpMethod.Delete, PathOf(key) + query);

    /// <summary>Opens a watch stream, and returns once the response headers have arrived.</summary>
    /// <param name="query">The query, with its question mark.</param>
    /// <param name="lastEventId">The event ID to resume after; null to start at the current position.</param>
    /// <param name="accept">The Accept header.</param>
    public async Task<ChangeEventReader> StreamAsync(string query, string? lastEventId = null, string accept = ChangeEventReader.Accept)
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Get, new Uri(Address.GetLeftPart(UriPartial.Authority) + prefix + "/v1" + query, AsWritten));
        request.Headers.Accept.ParseAdd(accept);
        if (lastEventId is not null)
        {
            request.Headers.Add("Last-Event-ID", lastEventId);
        }

        var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return await ChangeEventReader.OpenAsync(response);
    }

    /// <summary>Sends an arbitrary request without normalizing its path.</summary>
    public async Task<ApiTestResponse> SendAsync(
        HttpMethod method, string pathAndQuery, string? json = null, params (string Name, string Value)[] headers)
    {
        ArgumentNullException.ThrowIfNull(method);
        ArgumentNullException.ThrowIfNull(headers);
        using var request = new HttpRequestMessage(
            method, new Uri(Address.GetLeftPart(UriPartial.Authority) + prefix + pathAndQuery, AsWritten));
        if (json is not null)
        {
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(json));
            var mediaType = Array.Find(headers, static header => header.Name == "Content-Type").Value ?? "application/json";
            request.Content.Headers.ContentType = MediaTypeHeaderValue.Parse(mediaType);
        }

        foreach (var (name, value) in headers)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using var response = await http.SendAsync(request);
        return new ApiTestResponse(
            $"{method} {(pathAndQuery.Length > 200 ? pathAndQuery[..200] + "..." : pathAndQuery)}",
            (int)response.StatusCode,
            response.Content.Headers.ContentType?.MediaType,
            response.Headers.Concat(response.Content.Headers)
                .ToDictionary(header => header.Key, header => string.Join(',', header.Value), StringComparer.OrdinalIgnoreCase),
            await response.Content.ReadAsStringAsync());
    }
}
