using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>One value of a write that sets several siblings.</summary>
/// <param name="Value">The value without insignificant white space.</param>
/// <param name="TimeToLive">The text of <c>ttl</c>; null if the value never expires.</param>
internal readonly record struct SiblingItem(ReadOnlyMemory<byte> Value, string? TimeToLive);

/// <summary>
/// Parses the body of a write that sets several siblings (<see cref="KeySiblingsRequest"/>). Unknown properties are rejected, because a
/// misspelled expiry would otherwise store a value that never expires.
/// </summary>
internal static class SiblingsBody
{
    private const int MaxDepth = KeyApi.MaxValueDepth + 3;

    /// <summary>Parses a body into its siblings, of which there is at least one.</summary>
    /// <exception cref="JsonException">The body is invalid. The message is meant for the client.</exception>
    internal static IReadOnlyList<SiblingItem> Parse(ReadOnlyMemory<byte> body) =>
        BodyReader.Parse(body, MaxDepth, Read);

    private static List<SiblingItem> Read(ref Utf8JsonReader reader)
    {
        BodyReader.ReadStartObject(ref reader);
        List<SiblingItem>? siblings = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = BodyReader.ReadPropertyName(ref reader);
            siblings = name == "siblings" && siblings is null
                ? ReadSiblings(ref reader)
                : throw UnexpectedProperty(name, "The body must contain only 'siblings'.");
        }

        return siblings ?? throw new JsonException("Missing property 'siblings'.");
    }

    private static List<SiblingItem> ReadSiblings(ref Utf8JsonReader reader)
    {
        var siblings = new List<SiblingItem>();
        var isArray = reader.TokenType == JsonTokenType.StartArray;
        while (isArray && siblings.Count <= KeyApi.MaxSiblingsPerWrite && reader.Read() && reader.TokenType == JsonTokenType.StartObject)
        {
            siblings.Add(ReadSibling(ref reader));
        }

        return reader.TokenType == JsonTokenType.EndArray && siblings.Count > 0
            ? siblings
            : throw new JsonException($"'siblings' must be an array of 1 to {KeyApi.MaxSiblingsPerWrite} objects.");
    }

    private static SiblingItem ReadSibling(ref Utf8JsonReader reader)
    {
        ReadOnlyMemory<byte>? value = null;
        string? timeToLive = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = BodyReader.ReadPropertyName(ref reader);
            if (name == "value" && value is null)
            {
                value = BodyReader.CopyValue(ref reader);
            }
            else if (name == KeyApi.TimeToLiveParameter && timeToLive is null)
            {
                timeToLive = ReadTimeToLive(ref reader);
            }
            else
            {
                throw UnexpectedProperty(name, "A sibling has 'value' and an optional 'ttl'.");
            }
        }

        return new SiblingItem(value ?? throw new JsonException("A sibling has no property 'value'."), timeToLive);
    }

    private static string? ReadTimeToLive(ref Utf8JsonReader reader) => reader.TokenType switch
    {
        JsonTokenType.Null => null,
        JsonTokenType.Number => WholeNumber.Normalize(Encoding.ASCII.GetString(reader.ValueSpan)),
        JsonTokenType.String when !reader.ValueTextEquals(KeyApi.KeepEnd) => WholeNumber.Normalize(BodyReader.GetString(ref reader)),
        _ => throw new JsonException("The 'ttl' of a sibling must be a number of seconds or a time."),
    };

    private static JsonException UnexpectedProperty(string name, string advice) =>
        new($"Unknown or duplicate property {OptionProblems.Quote(name)}. {advice}");
}
