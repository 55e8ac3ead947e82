using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>A property at the top level of a record.</summary>
/// <param name="ObjectCount">The number of objects in the property's array; 0 if the value is no array.</param>
internal readonly record struct OutlineProperty(string Name, int ObjectCount);

/// <summary>Lists the properties of a JSON object of any size. A <see cref="JsonDocument"/> can need six times the object's size.</summary>
internal static class JsonOutline
{
    private const int MaxProperties = 1000;

    /// <summary>Reads the first value of a text, up to its end, the end of the text or a syntax error.</summary>
    /// <returns>The first properties; empty if the value is no object.</returns>
    internal static List<OutlineProperty> Of(ReadOnlySpan<byte> json)
    {
        var properties = new List<OutlineProperty>();
        var reader = new Utf8JsonReader(json, isFinalBlock: false, new(new JsonReaderOptions { MaxDepth = KeyApi.MaxAnswerDepth }));
        try
        {
            ReadProperties(ref reader, properties);
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            // The reader of the file reports the error with its position.
        }

        return properties;
    }

    /// <summary>Explains how to import a file such as <c>{"customers":[...]}</c>; returns an empty text for any other record.</summary>
    internal static string AdviseOnWrapper(ReadOnlySpan<byte> json, ImportOptions options) => Of(json)
        .Where(property => property.ObjectCount > 0)
        .Select(property => $" If the records are in {ImportMessage.Quote(property.Name)}, set {options.Names.Records} to its path.")
        .FirstOrDefault("");

    private static void ReadProperties(ref Utf8JsonReader reader, List<OutlineProperty> properties)
    {
        var isObject = reader.Read() && reader.TokenType == JsonTokenType.StartObject;
        var isInArray = false;
        while (isObject && properties.Count < MaxProperties && reader.Read() && reader.CurrentDepth > 0)
        {
            switch (reader.CurrentDepth, reader.TokenType)
            {
                case (1, JsonTokenType.PropertyName):
                    properties.Add(new(reader.GetString()!, 0));
                    break;
                case (1, var token):
                    isInArray = token == JsonTokenType.StartArray;
                    break;
                case (2, JsonTokenType.StartObject) when isInArray:
                    properties[^1] = properties[^1] with { ObjectCount = properties[^1].ObjectCount + 1 };
                    break;
            }
        }
    }
}
