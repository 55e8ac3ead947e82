using System.Text.Json;
using System.Text.Unicode;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Reveals JSON that the Dapr state store has stored in its base64 envelope, as it does to preserve white space. An edit is saved as plain
/// JSON, which the state store returns to applications unchanged.
/// </summary>
internal static class DaprValue
{
    private const string EnvelopeMediaType = "application/vnd.daprdynamo.state";

    /// <summary>Returns the JSON in an envelope; null if the value is not an envelope, or holds other bytes.</summary>
    internal static JsonElement? Unwrap(JsonElement stored)
    {
        if (ContentsOf(stored) is not { } contents || !Utf8.IsValid(contents.Span))
        {
            return null;
        }

        try
        {
            // A value that itself looks like an envelope must keep its own, or saving it would change what the application reads.
            var json = JsonElement.Parse(contents.Span, new JsonDocumentOptions { MaxDepth = KeyApi.MaxValueDepth });

            // Throws for JSON that the store does not accept as such, like half of a surrogate pair.
            _ = CompactJson.Of(json);
            return ContentsOf(json) is null ? json : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static ReadOnlyMemory<byte>? ContentsOf(JsonElement value) => value.ValueKind == JsonValueKind.String
        ? BinaryValue.FindIn(value).FirstOrDefault(binary => binary.DeclaredType == EnvelopeMediaType)?.Bytes
        : null;
}
