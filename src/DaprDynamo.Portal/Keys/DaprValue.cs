using System.Runtime.InteropServices;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Values;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Reveals what the Dapr state store has stored in its base64 envelope. An edit of JSON is saved as plain JSON, which the state store
/// returns to applications unchanged.
/// </summary>
internal static class DaprValue
{
    /// <summary>Returns the JSON in an envelope; null if the value is not an envelope, or holds other bytes.</summary>
    internal static JsonElement? Unwrap(JsonElement stored) =>
        stored.ValueKind == JsonValueKind.String && StateDecoder.UnwrapJson(RawOf(stored)) is { } json
            ? JsonElement.Parse(json.Utf8.Span, ApiJson.DocumentOptions)
            : null;

    /// <summary>Returns a workflow's protobuf as JSON, for reading only; null for any other value.</summary>
    internal static string? DescribeWorkflowValue(string key, JsonElement stored) =>
        stored.ValueKind == JsonValueKind.String ? StateDecoder.DecodeWorkflowValue(key, RawOf(stored))?.ToString() : null;

    private static RawJson RawOf(JsonElement stored) => new(JsonMarshal.GetRawUtf8Value(stored).ToArray());
}
