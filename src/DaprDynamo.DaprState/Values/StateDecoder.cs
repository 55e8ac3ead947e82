using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;

namespace DaprDynamo.DaprState.Values;

/// <summary>Makes the values that the state store keeps in base64 readable.</summary>
public static class StateDecoder
{
    private static readonly JsonDocumentOptions DocumentOptions = new() { MaxDepth = KeyApi.MaxValueDepth };

    /// <summary>
    /// Returns compact JSON for reading: a workflow's protobuf as JSON, JSON without its envelope, or other text as a string. Any other
    /// value is returned as it is stored. The stored value cannot be recovered from the result.
    /// </summary>
    public static RawJson Decode(string key, RawJson stored) =>
        DecodeWorkflowValue(key, stored) ?? UnwrapJson(stored) ?? UnwrapText(key, stored) ?? stored;

    /// <summary>Returns a workflow's event, metadata, custom status or packed record as JSON.</summary>
    /// <returns>Null for any other key, and for a corrupt value.</returns>
    public static RawJson? DecodeWorkflowValue(string key, RawJson stored)
    {
        if (DaprKey.Parse(key) is not WorkflowKey workflowKey)
        {
            return null;
        }

        var value = StateValue.Decode(stored);
        return PackedCodec.Decode(value) is { } record ? Unpack(workflowKey.Instance, record) : DecodeEntry(workflowKey, value);
    }

    /// <summary>Returns the JSON in an envelope, if storing that instead would give an application the same JSON; otherwise null.</summary>
    public static RawJson? UnwrapJson(RawJson stored)
    {
        var json = StateValue.IsEnvelope(stored.Utf8.Span) ? Compact(StateValue.Decode(stored)) : null;

        // A value that itself looks like an envelope must keep its own, or the application would read the inner one's contents.
        return json is { } unwrapped && !StateValue.IsEnvelope(unwrapped.Utf8.Span) ? json : null;
    }

    private static RawJson? DecodeEntry(WorkflowKey key, ReadOnlyMemory<byte> value) =>
        WorkflowCodec.ToJson(key, value.Span) is { } json ? Compact(Encoding.UTF8.GetBytes(json)) : null;

    /// <summary>Returns an object with each entry as its own key would show it, and the names of the keys that hold the others.</summary>
    private static RawJson? Unpack(WorkflowId instance, PackedRecord record)
    {
        var json = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(json);
        writer.WriteStartObject();
        foreach (var (slot, value) in record.Entries.OrderBy(static entry => entry.Key, Slot.Order))
        {
            var name = slot.ToString();
            var shown = DecodeEntry(new(instance, name), value) ?? StateValue.Encode(value);
            writer.WritePropertyName(name);
            writer.WriteRawValue(shown.Utf8.Span, skipInputValidation: true);
        }

        if (record.IsHead)
        {
            writer.WriteStartArray("segments");
            foreach (var segment in record.Segments)
            {
                writer.WriteStringValue(segment.First.ToString());
            }

            writer.WriteEndArray();
        }

        writer.WriteEndObject();
        writer.Flush();

        // Validate the JSON again, because the object adds a level, which can exceed the maximum depth.
        return Compact(json.WrittenMemory);
    }

    private static RawJson? UnwrapText(string key, RawJson stored)
    {
        if (!StateValue.IsEnvelope(stored.Utf8.Span) || DaprKey.Parse(key) is WorkflowKey)
        {
            return null;
        }

        var contents = StateValue.Decode(stored);
        var bytes = contents.Span;
        var isText = Utf8.IsValid(bytes) && !bytes.ContainsAnyInRange((byte)0, (byte)8) && !bytes.ContainsAnyInRange((byte)14, (byte)31);

        // An envelope with invalid base64 decodes to itself.
        if (!isText || contents.Equals(stored.Utf8))
        {
            return null;
        }

        var json = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(json, new JsonWriterOptions { Encoder = ApiJson.Encoder });
        writer.WriteStringValue(bytes);
        writer.Flush();
        return new RawJson(json.WrittenMemory);
    }

    /// <returns>Null unless the bytes are JSON that the store accepts.</returns>
    private static RawJson? Compact(ReadOnlyMemory<byte> json)
    {
        if (!Utf8.IsValid(json.Span))
        {
            return null;
        }

        try
        {
            using var document = JsonDocument.Parse(json, DocumentOptions);
            return new RawJson(CompactJson.Of(document.RootElement));
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
