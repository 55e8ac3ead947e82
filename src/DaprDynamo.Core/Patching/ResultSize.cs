using System.Buffers.Text;
using System.Text.Json;

namespace DaprDynamo.Core.Patching;

/// <summary>
/// Measures a patch's result as the API measures the value of a put: one that consists almost entirely of a base64 data URL counts by its
/// decoded size. It repeats the rule of the API's <c>ValueSize</c>, which the engine cannot reference.
/// </summary>
internal static class ResultSize
{
    /// <summary>The limit for all that is not base64 text: the data URL's header and any surrounding JSON.</summary>
    private const int MaxEnvelopeSizeBytes = 1024;

    private static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = Patch.MaxValueDepth };

    private static ReadOnlySpan<byte> Base64Marker => ";base64,"u8;

    /// <summary>Returns the size of the longest JSON text that can be within a limit.</summary>
    internal static long MaxJsonSizeBytesFor(int limitBytes) => ((limitBytes + 2L) / 3 * 4) + MaxEnvelopeSizeBytes;

    internal static bool IsWithinLimit(ReadOnlySpan<byte> json, int limitBytes) =>
        json.Length <= limitBytes || MeasureDecodedSizeBytes(json) <= limitBytes;

    /// <returns>Null if the value is not binary.</returns>
    private static int? MeasureDecodedSizeBytes(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, ReaderOptions);
        while (reader.Read() && reader.TokenStartIndex <= MaxEnvelopeSizeBytes)
        {
            var url = reader.ValueSpan;
            if (reader.TokenType == JsonTokenType.String && json.Length - url.Length <= MaxEnvelopeSizeBytes)
            {
                var markerAt = url.StartsWith("data:"u8) ? url.IndexOf(Base64Marker) : -1;
                var base64 = markerAt < 0 ? [] : url[(markerAt + Base64Marker.Length)..];
                var isValid = Base64.IsValid(base64, out var sizeBytes);
                return markerAt >= 0 && isValid && json.Length - base64.Length <= MaxEnvelopeSizeBytes ? sizeBytes : null;
            }
        }

        return null;
    }
}
