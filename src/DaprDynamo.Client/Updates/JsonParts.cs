using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Updates;

/// <summary>Writes, splits and compares JSON. The default <see cref="JsonElement"/> stands for a part that is absent.</summary>
internal static class JsonParts
{
    internal static JsonElement Parse(RawJson json)
    {
        var reader = new Utf8JsonReader(json.Utf8.Span, new JsonReaderOptions { MaxDepth = KeyApi.MaxAnswerDepth });
        return JsonElement.ParseValue(ref reader);
    }

    internal static RawJson Write(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, new() { Encoder = ApiJson.Encoder });
        write(writer);
        writer.Flush();
        return new(buffer.WrittenMemory);
    }

    internal static bool IsContainer(JsonElement json) => json.ValueKind is JsonValueKind.Object or JsonValueKind.Array;

    /// <summary>Compares the text, which is enough for the output of one serializer.</summary>
    internal static bool AreEqual(JsonElement first, JsonElement second) => first.ValueKind == second.ValueKind
        && (first.ValueKind == JsonValueKind.Undefined || TextOf(first).SequenceEqual(TextOf(second)));

    internal static ReadOnlySpan<byte> TextOf(JsonElement json) => JsonMarshal.GetRawUtf8Value(json);

    /// <summary>Returns an object's members by name, or an array's elements by index.</summary>
    internal static Dictionary<string, JsonElement> Of(JsonElement json, StringComparer? names = null)
    {
        var parts = new Dictionary<string, JsonElement>(names);
        if (json.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in json.EnumerateObject())
            {
                parts[member.Name] = member.Value;
            }
        }
        else if (json.ValueKind == JsonValueKind.Array)
        {
            foreach (var element in json.EnumerateArray())
            {
                parts[parts.Count.ToString(CultureInfo.InvariantCulture)] = element;
            }
        }

        return parts;
    }
}
