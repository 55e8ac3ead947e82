using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Reads a type's property names without regard to case, although the application's options are case-sensitive. Otherwise a value that was
/// written with other options, such as the defaults, would be read as empty, and an update would store that. Thread-safe.
/// </summary>
internal sealed class CaseInsensitiveContract
{
    // The serializer resolves the whole graph of types in the constructor, so these fields describe every type that a value can contain.
    private readonly HashSet<string> _propertyNames = new(StringComparer.OrdinalIgnoreCase);
    private readonly JsonTypeInfo? _contract;
    private readonly bool _isResolved;
    private bool _containsJsonNodes;

    internal CaseInsensitiveContract(Type type, JsonSerializerOptions exact)
    {
        var options = new JsonSerializerOptions(exact)
        {
            PropertyNameCaseInsensitive = true,
            TypeInfoResolver = exact.TypeInfoResolver!.WithAddedModifier(Inspect),
        };
        options.MakeReadOnly();
        try
        {
            var contract = options.GetTypeInfo(type);
            _contract = _propertyNames.Count > 0 ? contract : null;
        }
        catch (InvalidOperationException)
        {
            // Two properties of one type differ only in case.
            _contract = null;
        }

        _isResolved = true;
    }

    /// <returns>Null if the names must match exactly, because the type or the value has two spellings of one name.</returns>
    internal JsonTypeInfo? IfUnambiguousFor(ReadOnlySpan<byte> value) => _contract is null || HasTwoSpellings(value) ? null : _contract;

    private void Inspect(JsonTypeInfo type)
    {
        if (_isResolved)
        {
            return;
        }

        _containsJsonNodes |= typeof(JsonNode).IsAssignableFrom(type.Type);
        _propertyNames.UnionWith(type.Properties.Select(static property => property.Name));
    }

    /// <summary>
    /// Whether one object has two names that would be confused. The keys of a dictionary stay distinct whatever the options say, but those
    /// of a <see cref="JsonObject"/> do not.
    /// </summary>
    private bool HasTwoSpellings(ReadOnlySpan<byte> value)
    {
        var reader = new Utf8JsonReader(value, new JsonReaderOptions { MaxDepth = int.MaxValue });
        var openObjects = new Stack<HashSet<string>>();
        while (reader.Read())
        {
            switch (reader.TokenType)
            {
                case JsonTokenType.StartObject:
                    openObjects.Push(new(StringComparer.OrdinalIgnoreCase));
                    break;
                case JsonTokenType.EndObject:
                    openObjects.Pop();
                    break;
                case JsonTokenType.PropertyName:
                    var name = reader.GetString()!;
                    var isRepeated = !openObjects.Peek().Add(name);
                    if (isRepeated && (_containsJsonNodes || _propertyNames.Contains(name)))
                    {
                        return true;
                    }

                    break;
            }
        }

        return false;
    }
}
