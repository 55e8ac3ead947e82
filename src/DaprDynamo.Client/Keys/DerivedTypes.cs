using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Selects the contract of a polymorphic base for a value that is declared with its derived type. Only that contract writes and expects
/// the type discriminator, without which the value could not be read as its base. Thread-safe.
/// </summary>
internal sealed class DerivedTypes(JsonSerializerOptions options)
{
    // For each declared type, the polymorphic types among itself, its bases and its interfaces, nearest first.
    private readonly ConcurrentDictionary<Type, JsonTypeInfo[]> _polymorphicAncestors = [];

    /// <summary>Whether every value of the type is stored with a type discriminator.</summary>
    internal bool HasDiscriminator(JsonTypeInfo declared) =>
        AncestorsOf(declared).Any(ancestor => declared.Type.IsAbstract || NeedsDiscriminator(declared.Type, ancestor.PolymorphismOptions!));

    internal JsonTypeInfo SelectForWrite<T>(JsonTypeInfo declared, T value)
    {
        foreach (var ancestor in AncestorsOf(declared))
        {
            var polymorphism = ancestor.PolymorphismOptions!;
            if (value is not null && NeedsDiscriminator(value.GetType(), polymorphism))
            {
                var hasDiscriminator = HasExtensionMember(value, polymorphism.TypeDiscriminatorPropertyName);
                return hasDiscriminator ? declared : options.GetTypeInfo(ancestor.Type);
            }
        }

        return declared;
    }

    /// <summary>The derived type's own contract would reject the discriminator, or store it a second time as extension data.</summary>
    internal JsonTypeInfo SelectForRead(JsonTypeInfo declared, ReadOnlySpan<byte> stored)
    {
        foreach (var ancestor in AncestorsOf(declared))
        {
            var polymorphism = ancestor.PolymorphismOptions!;
            if (ReadDiscriminator(stored, polymorphism.TypeDiscriminatorPropertyName) is { } discriminator
                && FindDerivedType(polymorphism, discriminator) is { } derived
                && declared.Type.IsAssignableFrom(derived)
                && NeedsDiscriminator(derived, polymorphism))
            {
                return options.GetTypeInfo(ancestor.Type);
            }
        }

        return declared;
    }

    private static Type[] TypeAndBasesOf(Type? type) => type is null ? [] : [type, .. TypeAndBasesOf(type.BaseType)];

    /// <returns>Null if the base does not declare a type with this discriminator.</returns>
    private static Type? FindDerivedType(JsonPolymorphismOptions polymorphism, JsonElement discriminator)
    {
        object? value = discriminator.ValueKind switch
        {
            JsonValueKind.String => discriminator.GetString(),
            JsonValueKind.Number when discriminator.TryGetInt32(out var number) => number,
            _ => null,
        };
        return polymorphism.DerivedTypes.FirstOrDefault(known => known.TypeDiscriminator?.Equals(value) == true).DerivedType;
    }

    /// <returns>Null unless the discriminator comes first, or follows the ID of a reference, where the serializer expects it.</returns>
    private static JsonElement? ReadDiscriminator(ReadOnlySpan<byte> stored, string name)
    {
        var reader = new Utf8JsonReader(stored);
        reader.Read();
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            return null;
        }

        reader.Read();
        if (reader.TokenType == JsonTokenType.PropertyName && reader.ValueTextEquals("$id"u8))
        {
            reader.Skip();
            reader.Read();
        }

        if (reader.TokenType != JsonTokenType.PropertyName || !reader.ValueTextEquals(name))
        {
            return null;
        }

        reader.Read();
        return reader.TokenType is JsonTokenType.String or JsonTokenType.Number ? JsonElement.ParseValue(ref reader) : null;
    }

    // A type that has the discriminator as a property of its own stores it already, and the base's contract would reject that name.
    private bool NeedsDiscriminator(Type actual, JsonPolymorphismOptions polymorphism) =>
        polymorphism.DerivedTypes.Any(known => known.DerivedType == actual && known.TypeDiscriminator is not null)
        && options.GetTypeInfo(actual).Properties.All(own => own.Get is null || own.Name != polymorphism.TypeDiscriminatorPropertyName);

    // Earlier releases moved the discriminator into the extension data. Detect it there, so that no second one is written: no contract
    // could read a value that has two.
    private bool HasExtensionMember(object value, string name) =>
        options.GetTypeInfo(value.GetType()).Properties.FirstOrDefault(static own => own.IsExtensionData)?.Get?.Invoke(value) switch
        {
            IDictionary<string, JsonElement> members => members.ContainsKey(name),
            IDictionary<string, object> members => members.ContainsKey(name),
            JsonObject members => members.ContainsKey(name),
            _ => false,
        };

    private JsonTypeInfo[] AncestorsOf(JsonTypeInfo declared) => declared.Kind == JsonTypeInfoKind.Object
        ? _polymorphicAncestors.GetOrAdd(declared.Type, static (type, self) => self.FindPolymorphicAncestors(type), this)
        : [];

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "An interface that was trimmed has no contract.")]
    private JsonTypeInfo[] FindPolymorphicAncestors(Type type) =>
        [.. TypeAndBasesOf(type).Concat(type.GetInterfaces()).Select(FindPolymorphicContract).OfType<JsonTypeInfo>()];

    private JsonTypeInfo? FindPolymorphicContract(Type ancestor)
    {
        try
        {
            var contract = options.TypeInfoResolver!.GetTypeInfo(ancestor, options);

            // Return the options' contract instead of the resolver's, because only the options validate it and those of all derived types.
            return contract?.PolymorphismOptions is null ? null : options.GetTypeInfo(ancestor);
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException)
        {
            // A base or interface that cannot be serialized must not prevent its derived types from being stored.
            return null;
        }
    }
}
