using System.Buffers;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Tool.Output;

/// <summary>Formats JSON for output, with terminal control characters escaped.</summary>
internal static class JsonOutput
{
    /// <summary>Serializes an object to one line. Stored values keep their original number formats and escapes.</summary>
    internal static string ToSingleLineJson<T>(T content) =>
        PlainText.EscapeControlCharacters(JsonSerializer.Serialize(content, ApiJson.Options));

    /// <summary>Formats a value with indentation.</summary>
    internal static string Indent(JsonElement value)
    {
        var text = new ArrayBufferWriter<byte>();
        var options = new JsonWriterOptions { Indented = true, NewLine = "\n", Encoder = ApiJson.Encoder };
        using (var writer = new Utf8JsonWriter(text, options))
        {
            value.WriteTo(writer);
        }

        return PlainText.EscapeKeepingLineFeeds(Encoding.UTF8.GetString(text.WrittenSpan));
    }
}
