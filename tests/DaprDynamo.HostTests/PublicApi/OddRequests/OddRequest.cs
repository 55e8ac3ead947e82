using System.Globalization;
using System.Text;

namespace DaprDynamo.HostTests.PublicApi.OddRequests;

/// <summary>A test case for a malformed or unusual request: the raw bytes to send, and the acceptable status codes.</summary>
/// <param name="Name">Describes what is unusual about the request.</param>
/// <param name="Bytes">Builds the raw request.</param>
/// <param name="AllowedStatuses">The acceptable status codes; several if the API contract permits more than one.</param>
public sealed record OddRequest(string Name, Func<OddRequestContext, byte[]> Bytes, params int[] AllowedStatuses)
{
    /// <summary>Whether this is a HEAD request, whose response has no body.</summary>
    public bool IsHead { get; init; }

    /// <summary>The JSON value that the newly created key must hold if the request returns 201; null to skip that check.</summary>
    public string? StoredValue { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Name;
}

/// <summary>The keys and causal contexts prepared for one test case, with methods that build raw requests from them.</summary>
/// <param name="Host">Host and port, for the Host header.</param>
/// <param name="FreshKey">A key that does not exist yet.</param>
/// <param name="WrittenKey">A key with a value.</param>
/// <param name="Clock">The causal context of the key that has a value.</param>
/// <param name="ForeignClock">A valid causal context of a different key.</param>
public sealed record OddRequestContext(string Host, string FreshKey, string WrittenKey, string Clock, string ForeignClock)
{
    /// <summary>Builds an HTTP/1.1 request. Adds the Host header, and Content-Length if there is a body.</summary>
    public byte[] Request(string requestLine, byte[]? body, params string[] headers)
    {
        ArgumentNullException.ThrowIfNull(headers);
        var length = body is null ? [] : new[] { string.Create(CultureInfo.InvariantCulture, $"Content-Length: {body.Length}") };
        var head = string.Join("\r\n", [$"{requestLine} HTTP/1.1", $"Host: {Host}", .. headers, .. length, "", ""]);
        return [.. Encoding.Latin1.GetBytes(head), .. body ?? []];
    }

    /// <summary>Builds a raw GET request for <c>/v1/</c> followed by <paramref name="target"/>.</summary>
    public byte[] Get(string target, params string[] headers) => Request($"GET /v1/{target}", null, headers);

    /// <summary>A DELETE; <paramref name="target"/> follows <c>/v1/</c>.</summary>
    public byte[] Delete(string target) => Request($"DELETE /v1/{target}", null);

    /// <summary>A POST of JSON; <paramref name="target"/> follows <c>/v1/</c>.</summary>
    public byte[] PostTo(string target, string body = """{"value":1}""") =>
        Request($"POST /v1/{target}", Encoding.UTF8.GetBytes(body), "Content-Type: application/json");

    /// <summary>Builds a POST of JSON to the key that does not exist yet.</summary>
    public byte[] Post(string body) => PostTo(FreshKey, body);

    /// <summary>Builds a POST of arbitrary bytes, with the JSON content type, to the key that does not exist yet.</summary>
    public byte[] Post(byte[] body) => Request($"POST /v1/{FreshKey}", body, "Content-Type: application/json");

    /// <summary>
    /// Builds a POST to <see cref="FreshKey"/> that has the given headers instead of the usual <c>Content-Type</c> header.
    /// </summary>
    public byte[] PostWith(params string[] headers) => Request($"POST /v1/{FreshKey}", """{"value":1}"""u8.ToArray(), headers);

    /// <summary>Builds a PUT of JSON to the key that already has a value.</summary>
    public byte[] Put(string body) => Request($"PUT /v1/{WrittenKey}", Encoding.UTF8.GetBytes(body), "Content-Type: application/json");

    /// <summary>Builds a PUT to the existing key. The <c>clock</c> property of its body is the given JSON text.</summary>
    public byte[] PutClock(string clockJson) => Put($$"""{"value":2,"clock":{{clockJson}}}""");
}
