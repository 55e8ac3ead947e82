using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Reads a type's property names without regard to case, although the application's options are case-sensitive. Otherwise a value that was
/// written with other options, such as the defaults, would be read as empty, and an update would store that. Thread-safe.
/// </summary>
internal sealed class CaseInsensitiveContract
{
    // These three describe the types that a value can contain, which the serializer resolves in the constructor.
    private readonly ConcurrentDictionary<string, string[]> _spellingsOfProperties = new(StringComparer.OrdinalIgnoreCase);
    private volatile bool _hasConverterOfApplication;
    private volatile bool _hasExtensionData;

    // Null if two properties of one type differ only in case.
    private readonly JsonTypeInfo? _contract;

    internal CaseInsensitiveContract(Type type, JsonSerializerOptions exact)
    {
        var options = new JsonSerializerOptions(exact)
        {
            PropertyNameCaseInsensitive = true,
            TypeInfoResolver = exact.TypeInfoResolver!.WithAddedModifier(Inspect),
            Converters =
            {
                new ExactNodeConverter<JsonNode?>(JsonMetadataServices.JsonNodeConverter, exact),
                new ExactNodeConverter<JsonObject?>(JsonMetadataServices.JsonObjectConverter, exact),
                new ExactNodeConverter<JsonArray?>(JsonMetadataServices.JsonArrayConverter, exact),
            },
        };
        options.MakeReadOnly();
        try
        {
            _contract = options.GetTypeInfo(type);
        }
        catch (InvalidOperationException)
        {
            _contract = null;
        }
    }

    /// <returns>False if the names must be matched exactly, because that loses nothing or because ignoring case is ambiguous.</returns>
    internal bool TryRead<T>(ReadOnlySpan<byte> json, [MaybeNullWhen(false)] out T value)
    {
        value = default;
        if (_contract is null || !HasNameInOtherCase(json))
        {
            return false;
        }

        try
        {
            value = ValueJson.Deserialize<T>(json, _contract);
            return true;
        }
        catch (Exception failure) when (failure is InvalidOperationException || (failure is JsonException && _hasExtensionData))
        {
            // A converter has met a type with two spellings of a name, or the name belongs into the extension data, which keeps it.
            return false;
        }
    }

    private static bool IsOfApplication(JsonConverter? converter) => converter?.GetType().Assembly is { } assembly
        && assembly != typeof(JsonConverter).Assembly && assembly != typeof(CaseInsensitiveContract).Assembly;

    private void Inspect(JsonTypeInfo type)
    {
        _hasConverterOfApplication |= IsOfApplication(type.Converter);
        foreach (var property in type.Properties)
        {
            _hasConverterOfApplication |= IsOfApplication(property.CustomConverter);
            _hasExtensionData |= property.IsExtensionData;
            _spellingsOfProperties.AddOrUpdate(property.Name, static name => [name], static (name, others) => [.. others.Union([name])]);
        }
    }

    /// <summary>Whether an object has a property's name in another case, and not also in the property's own spelling.</summary>
    private bool HasNameInOtherCase(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        var openObjects = new Stack<HashSet<string>>();
        while (reader.Read())
        {
            switch (reader.TokenType)
            {
                case JsonTokenType.StartObject:
                    openObjects.Push(new(StringComparer.Ordinal));
                    break;
                case JsonTokenType.PropertyName:
                    openObjects.Peek().Add(reader.GetString()!);
                    break;
                case JsonTokenType.EndObject:
                    var names = openObjects.Pop();
                    if (names.Any(name => IsInOtherCase(name, names)))
                    {
                        return true;
                    }

                    break;
            }
        }

        return false;
    }

    // A converter can pass any type to the serializer, so an unknown name may be one of its properties.
    private bool IsInOtherCase(string name, HashSet<string> namesOfObject) => _spellingsOfProperties.TryGetValue(name, out var spellings)
        ? !Array.TrueForAll(spellings, namesOfObject.Contains)
        : _hasConverterOfApplication;

    /// <summary>Keeps the keys of a JSON node case-sensitive, as those of a dictionary are whatever the options say.</summary>
    private sealed class ExactNodeConverter<T>(JsonConverter<T> standard, JsonSerializerOptions exact) : JsonConverter<T>
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            standard.Read(ref reader, typeToConvert, exact);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => standard.Write(writer, value, exact);
    }
}
