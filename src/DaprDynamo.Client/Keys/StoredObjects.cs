using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace DaprDynamo.Client.Keys;

/// <summary>Pairs the objects in a stored value with the contracts that read them. It cannot see what a converter reads.</summary>
internal static class StoredObjects
{
    /// <summary>Receives an object, the contract of the type that it is declared as, and the one that its discriminator selects.</summary>
    internal delegate void Visitor(JsonElement stored, JsonTypeInfo declared, JsonTypeInfo actual);

    /// <summary>Visits each object, at any depth, that is read into the properties of a type.</summary>
    internal static void Visit(JsonElement stored, JsonTypeInfo declared, Visitor visit)
    {
        var actual = DerivedTypes.ContractOf(stored, declared);
        switch (actual.Kind, stored.ValueKind)
        {
            case (JsonTypeInfoKind.Enumerable, JsonValueKind.Array):
                foreach (var item in stored.EnumerateArray())
                {
                    Visit(item, ElementContractOf(actual), visit);
                }

                break;
            case (JsonTypeInfoKind.Dictionary, JsonValueKind.Object):
                foreach (var entry in stored.EnumerateObject())
                {
                    Visit(entry.Value, ElementContractOf(actual), visit);
                }

                break;
            case (JsonTypeInfoKind.Object, JsonValueKind.Object):
                visit(stored, declared, actual);
                foreach (var member in stored.EnumerateObject().Where(static member => IsContainer(member.Value)))
                {
                    if (FindProperty(actual, member.Name) is { } property && ContractOf(property) is { } inner)
                    {
                        Visit(member.Value, inner, visit);
                    }
                }

                break;
        }
    }

    /// <summary>Returns an object's members without its type discriminator, whose name may be a property's name in another case.</summary>
    internal static IEnumerable<JsonProperty> MembersOf(JsonElement stored, JsonTypeInfo declared) =>
        declared.PolymorphismOptions is { TypeDiscriminatorPropertyName: var discriminator }
            ? stored.EnumerateObject().Where(member => !member.NameEquals(discriminator))
            : stored.EnumerateObject();

    /// <summary>Prefers the exact name, and otherwise ignores case, as <see cref="CaseInsensitiveContract"/> does.</summary>
    /// <returns>Null if the type does not know the member.</returns>
    internal static JsonPropertyInfo? FindProperty(JsonTypeInfo contract, string name) =>
        FindProperty(contract, name, StringComparison.Ordinal) ?? FindProperty(contract, name, StringComparison.OrdinalIgnoreCase);

    internal static bool IsPopulated(JsonPropertyInfo property, JsonTypeInfo owner) =>
        (property.ObjectCreationHandling ?? owner.PreferredPropertyObjectCreationHandling ?? owner.Options.PreferredObjectCreationHandling)
            == JsonObjectCreationHandling.Populate;

    internal static bool HasExtensionData(JsonTypeInfo contract) => contract.Properties.Any(static property => property.IsExtensionData);

    /// <returns>Null if the property is not stored, or has a converter of its own.</returns>
    internal static JsonTypeInfo? ContractOf(JsonPropertyInfo property) =>
        property is { Get: not null, CustomConverter: null } ? ContractOf(property.PropertyType, property.Options) : null;

    internal static JsonTypeInfo ElementContractOf(JsonTypeInfo collection) => ContractOf(collection.ElementType!, collection.Options);

    /// <summary>Returns the contract that lists a type's properties. That of a nullable struct lists none.</summary>
    internal static JsonTypeInfo ContractOf(Type type, JsonSerializerOptions options)
    {
        var contract = options.GetTypeInfo(type);
        return contract.Kind != JsonTypeInfoKind.None && Nullable.GetUnderlyingType(type) is { } inner
            ? options.GetTypeInfo(inner)
            : contract;
    }

    private static bool IsContainer(JsonElement value) => value.ValueKind is JsonValueKind.Object or JsonValueKind.Array;

    private static JsonPropertyInfo? FindProperty(JsonTypeInfo contract, string name, StringComparison comparison)
    {
        var properties = contract.Properties;
        for (var i = 0; i < properties.Count; i++)
        {
            if (!properties[i].IsExtensionData && properties[i].Name.Equals(name, comparison))
            {
                return properties[i];
            }
        }

        return null;
    }
}
