using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.ServiceDefaults.Refusals;

/// <summary>Writes the body of an error response in the format of RFC 9457 (problem details).</summary>
public static class ProblemJson
{
    // Relaxed escaping keeps messages readable. It is safe, because the body is never embedded in HTML.
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the body as UTF-8.</summary>
    /// <param name="writeExtraProperties">Writes the extension members; null for none.</param>
    public static ReadOnlyMemory<byte> Serialize(
        string type, int status, string detail, string? traceId, Action<Utf8JsonWriter>? writeExtraProperties = null)
    {
        var body = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(body, WriterOptions))
        {
            writer.WriteStartObject();
            writer.WriteString("type", type);
            writer.WriteString("title", ReasonPhrases.GetReasonPhrase(status));
            writer.WriteNumber("status", status);
            writer.WriteString("detail", detail);
            writer.WriteString("traceId", traceId);
            writeExtraProperties?.Invoke(writer);
            writer.WriteEndObject();
        }

        return body.WrittenMemory;
    }
}
