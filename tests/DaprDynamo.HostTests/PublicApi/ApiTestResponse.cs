using System.Text.Json;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>A buffered response of the public API, with accessors for the parts that tests check.</summary>
/// <param name="Request">The request's method and path, for failure messages.</param>
/// <param name="ContentType">The media type without parameters; null when there is no body.</param>
/// <param name="Headers">All headers. Multiple values of one header are joined with commas.</param>
/// <param name="Body">The body as text.</param>
public sealed record ApiTestResponse(
    string Request, int Status, string? ContentType, IReadOnlyDictionary<string, string> Headers, string Body)
{
    /// <summary>The body as JSON.</summary>
    public JsonElement Json
    {
        get
        {
            using var document = JsonDocument.Parse(Body, new JsonDocumentOptions { MaxDepth = 20_000 });
            return document.RootElement.Clone();
        }
    }

    /// <summary>The JSON text of each sibling, exactly as it was returned.</summary>
    public IReadOnlyList<string> Values => [.. Json.GetProperty("value").EnumerateArray().Select(value => value.GetRawText())];

    /// <summary>The causal context in the <c>clock</c> property. Throws if the response has none.</summary>
    public string Clock => Json.GetProperty("clock").GetString() ?? throw new InvalidOperationException($"{this} has a null clock.");

    /// <summary>The ETag, with its quotes; null when there is none.</summary>
    public string? ETag => Headers.GetValueOrDefault("ETag");

    /// <inheritdoc/>
    public override string ToString() => $"{Request} -> {Status} {ContentType} {(Body.Length > 1_000 ? Body[..1_000] + "..." : Body)}";
}
