using System.Buffers.Text;
using System.Text.Json;

namespace DaprDynamo.Contracts.PublicApi;

/// <summary>
/// Enforces the size limit of a value: 1 MiB of JSON, or 1 MiB of binary data. Base64 adds a third to binary data, so a value that consists
/// almost entirely of one base64 data URL (RFC 2397) is measured by its decoded size.
/// </summary>
internal static class ValueSize
{
    /// <summary>
    /// The maximum size of the parts of a binary value that are not base64 text: the data URL's header and any surrounding JSON.
    /// </summary>
    private const int MaxEnvelopeSizeBytes = 1024;

    private static ReadOnlySpan<byte> Base64Marker => ";base64,"u8;

    private static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = KeyApi.MaxValueDepth };

    /// <summary>Returns whether a value is within the size limit.</summary>
    /// <param name="json">The value as valid JSON, without insignificant white space.</param>
    public static bool IsWithinLimit(ReadOnlySpan<byte> json) => IsWithinLimit(json, KeyApi.MaxValueSizeBytes);

    /// <summary>Returns whether a value is within a given size limit, such as <see cref="KeyApi.MaxExtendedValueSizeBytes"/>.</summary>
    /// <param name="json">The value as valid JSON, without insignificant white space.</param>
    /// <param name="maxSizeBytes">The limit, in bytes of JSON or of binary data.</param>
    public static bool IsWithinLimit(ReadOnlySpan<byte> json, int maxSizeBytes) =>
        json.Length <= maxSizeBytes || IsBinaryWithinLimit(json, maxSizeBytes);

    private static bool IsBinaryWithinLimit(ReadOnlySpan<byte> json, int maxSizeBytes)
    {
        if (json.Length - MaxEnvelopeSizeBytes > (maxSizeBytes + 2L) / 3 * 4)
        {
            return false;
        }

        var reader = new Utf8JsonReader(json, ReaderOptions);
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.String && json.Length - reader.ValueSpan.Length <= MaxEnvelopeSizeBytes)
            {
                var url = reader.ValueSpan;
                return url.StartsWith("data:"u8) && url.IndexOf(Base64Marker) is >= 0 and var at
                    && json.Length - url.Length + at + Base64Marker.Length <= MaxEnvelopeSizeBytes
                    && Base64.IsValid(url[(at + Base64Marker.Length)..], out var sizeBytes) && sizeBytes <= maxSizeBytes;
            }
        }

        return false;
    }
}
