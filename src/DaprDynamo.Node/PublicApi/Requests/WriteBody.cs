using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Patching;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// The parsed body of a single write (<see cref="KeyCreateRequest"/> or <see cref="KeyPutRequest"/>). It is parsed by hand, in order to
/// compact the value in the same pass and to reject duplicate properties.
/// </summary>
/// <param name="Value">The value without insignificant white space; null if the property is missing.</param>
/// <param name="CausalContextToken">The clock; null if the property is missing.</param>
internal sealed record WriteBody(ReadOnlyMemory<byte>? Value, string? CausalContextToken)
{
    private const int MaxDepth = KeyApi.MaxValueDepth + 1;

    private static readonly WriteBody Empty = new(Value: null, CausalContextToken: null);

    /// <summary>The error for the first property that the endpoint does not take; null if there is none.</summary>
    internal Problem? Problem { get; private init; }

    /// <summary>The kind of patch that <see cref="Value"/> holds; null for an ordinary value.</summary>
    internal PatchFormat? PatchFormat { get; init; }

    /// <summary>Parses the JSON body of a patch request, which holds the document in <c>jsonPatch</c> or <c>mergePatch</c>.</summary>
    /// <exception cref="JsonException">The body is invalid. The message is meant for the client.</exception>
    internal static WriteBody ParseWrappedPatch(ReadOnlyMemory<byte> body) =>
        BodyReader.Parse(body, MaxDepth, ReadWrappedPatch);

    /// <summary>Parses the body of a patch request that is the patch document alone.</summary>
    /// <exception cref="JsonException">The body is invalid. The message is meant for the client.</exception>
    internal static WriteBody ParsePatch(ReadOnlyMemory<byte> body, PatchFormat format) =>
        new(BodyReader.Parse(body, Patch.MaxDepthOf(format), ReadPatch), CausalContextToken: null) { PatchFormat = format };

    /// <summary>Parses the body of a create or put request.</summary>
    /// <exception cref="JsonException">The body is invalid. The message is meant for the client.</exception>
    internal static WriteBody Parse(ReadOnlyMemory<byte> body, KeyEndpoint endpoint) =>
        BodyReader.Parse<WriteBody>(body, MaxDepth, endpoint == KeyEndpoint.Create ? ReadCreate : ReadPut);

    private static WriteBody ReadCreate(ref Utf8JsonReader reader) => Read(ref reader, KeyEndpoint.Create);

    private static WriteBody ReadPut(ref Utf8JsonReader reader) => Read(ref reader, KeyEndpoint.Put);

    private static ReadOnlyMemory<byte> ReadPatch(ref Utf8JsonReader reader)
    {
        reader.Read();
        return BodyReader.CopyValue(ref reader);
    }

    private static WriteBody Read(ref Utf8JsonReader reader, KeyEndpoint endpoint)
    {
        BodyReader.ReadStartObject(ref reader);
        ReadOnlyMemory<byte>? value = null;
        string? clock = null;
        Problem? problem = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            CompactJson.RequireWholeCharacters(ref reader);
            if (reader.ValueTextEquals("value"u8))
            {
                reader.Read();
                value = value is null ? BodyReader.CopyValue(ref reader) : throw DuplicatePropertyException("value");
            }
            else if (reader.ValueTextEquals("clock"u8))
            {
                reader.Read();
                clock = clock is null ? GetClock(ref reader) : throw DuplicatePropertyException("clock");
            }
            else
            {
                var name = BodyReader.ReadPropertyName(ref reader);
                problem ??= OptionProblems.NotAccepted(name, endpoint, OptionLocation.Property);
                reader.Skip();
            }
        }

        // Without 'value', the properties are probably the caller's data, which it forgot to wrap.
        var isUnwrapped = value is null && problem is not null;
        return new(value, clock)
        {
            Problem = isUnwrapped ? Problem.MissingValue with { Detail = $"{Problem.MissingValue.Detail} {problem!.Detail}" } : problem,
        };
    }

    private static WriteBody ReadWrappedPatch(ref Utf8JsonReader reader)
    {
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
        {
            return Empty with { Problem = PatchProblems.NotOneDocument };
        }

        var body = Empty;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = BodyReader.ReadPropertyName(ref reader);
            if (name is not (KeyApiOptions.JsonPatch or KeyApiOptions.MergePatch))
            {
                return Empty with { Problem = OptionProblems.NotAccepted(name, KeyEndpoint.Patch, OptionLocation.Property) };
            }

            // Generated clients send null for the property that is not set.
            if (reader.TokenType == JsonTokenType.Null)
            {
                continue;
            }

            if (body.Value is not null)
            {
                return Empty with { Problem = PatchProblems.NotOneDocument };
            }

            var format = name == KeyApiOptions.JsonPatch ? Core.Patching.PatchFormat.JsonPatch : Core.Patching.PatchFormat.MergePatch;
            body = Empty with { Value = BodyReader.CopyValue(ref reader), PatchFormat = format };
        }

        return body;
    }

    /// <summary>
    /// Reads the <c>clock</c> property. It accepts null, which generated clients send for a clock that is not set; a put that needs a clock
    /// is rejected later.
    /// </summary>
    private static string? GetClock(ref Utf8JsonReader reader) => reader.TokenType switch
    {
        JsonTokenType.String => BodyReader.GetString(ref reader),
        JsonTokenType.Null => null,
        _ => throw new JsonException("'clock' must be a string."),
    };

    private static JsonException DuplicatePropertyException(string name) => new($"Duplicate property '{name}'.");
}
