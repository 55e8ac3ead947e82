using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Amends the contracts of types from which the serializer takes no data, because it reads only the declared type's public properties.
/// A tuple is stored with its fields. Any other such value is rejected, unless it has no data to lose. So is reading a
/// type into which the serializer can put no data.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A member that was trimmed only disables the check.")]
internal static class EmptyContracts
{
    internal static void Amend(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || OnlySerializes(contract.OriginatingResolver))
        {
            return;
        }

        if (RestoresNoData(contract))
        {
            contract.OnDeserializing = _ => throw new NotSupportedException(
                $"Reading {contract.Type} would leave it empty, because none of its properties can be set. Give them public setters or "
                + "[JsonInclude], add a [JsonConstructor] with their names, or use a converter.");
        }

        if (!CarriesNoData(contract))
        {
            return;
        }

        if (typeof(ITuple).IsAssignableFrom(contract.Type) && JsonSerializer.IsReflectionEnabledByDefault)
        {
            AddPublicFields(contract);
            return;
        }

        var ownCallback = contract.OnSerializing;
        var reasons = new ConcurrentDictionary<Type, string?>();
        contract.OnSerializing = value =>
        {
            if (reasons.GetOrAdd(value.GetType(), FindReasonToReject, contract) is { } reason)
            {
                throw new NotSupportedException(reason);
            }

            ownCallback?.Invoke(value);
        };
        if (HasPublicField(contract.Type))
        {
            // Reading would discard the fields that other options have stored.
            contract.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        }
    }

    /// <summary>Whether the resolver is a source-generated context whose contracts list no properties, and cannot be amended.</summary>
    internal static bool OnlySerializes(IJsonTypeInfoResolver? resolver) => resolver is JsonSerializerContext
        && Array.Exists(resolver.GetType().GetCustomAttributes(inherit: false), static attribute => attribute
            is JsonSourceGenerationOptionsAttribute { GenerationMode: JsonSourceGenerationMode.Serialization }
            or JsonSerializableAttribute { GenerationMode: JsonSourceGenerationMode.Serialization });

    private static bool CarriesNoData(JsonTypeInfo contract)
    {
        var stored = contract.Properties.Where(static property => property.Get is not null).ToList();
        if (stored.Count == 0)
        {
            // Accept an empty contract if the type has a public property, because the application's resolver has removed that on purpose.
            return !TypeMembers.PublicPropertiesOf(contract.Type).Any();
        }

        var hasOnlyComputedProperties = stored.TrueForAll(property => IsComputed(property, contract.Type));
        return hasOnlyComputedProperties && (HasPublicField(contract.Type) || contract.Type == typeof(BigInteger));
    }

    private static bool RestoresNoData(JsonTypeInfo contract)
    {
        var preferred = contract.PreferredPropertyObjectCreationHandling ?? contract.Options.PreferredObjectCreationHandling;
        var restoresAny = contract.Properties.Any(property => property.Set is not null || property.AssociatedParameter is not null
            || (property.ObjectCreationHandling ?? preferred) == JsonObjectCreationHandling.Populate);
        return !restoresAny && contract.Properties.Any(property => property.Get is not null && CanChange(property, contract.Type));
    }

    // Any other property without a setter may be a constant that the class's constructor sets, and is then correct without being read.
    private static bool CanChange(JsonPropertyInfo property, Type owner) => property.AttributeProvider is PropertyInfo member
        && (member.CanWrite
            || (owner.IsValueType && TypeMembers.DataFieldsOf(owner).Any())
            || (IsCollection(member.PropertyType) && !IsComputed(property, owner)));

    private static bool IsCollection(Type type) => type != typeof(string) && typeof(IEnumerable).IsAssignableFrom(type);

    private static bool IsComputed(JsonPropertyInfo property, Type owner) =>
        property is { Set: null, AssociatedParameter: null, AttributeProvider: PropertyInfo { CanWrite: false } member }
        && !TypeMembers.IsAutomatic(member, owner);

    /// <returns>Null if a value of this type has no data to lose.</returns>
    private static string? FindReasonToReject(Type actual, JsonTypeInfo contract)
    {
        // Accept private fields in a type with a discriminator, because they are usually constants that its constructor sets.
        if (!HasPublicField(actual) && (!TypeMembers.DataFieldsOf(actual).Any() || HasDiscriminator(actual, contract.Options)))
        {
            return null;
        }

        return actual == contract.Type
            ? $"A value of type {actual} would be stored without its data, which is in fields or in members that are not public. "
                + "Use public properties, [JsonInclude], the option IncludeFields, or a converter."
            : $"A value of type {actual} would be stored without its data, because it is declared as {contract.Type}, which has no "
                + $"properties. Declare it with its own type, or add [JsonDerivedType] to {contract.Type}.";
    }

    private static bool HasDiscriminator(Type type, JsonSerializerOptions options) => TypeMembers.AncestorsOf(type)
        .SelectMany(ancestor => options.TypeInfoResolver!.GetTypeInfo(ancestor, options)?.PolymorphismOptions?.DerivedTypes ?? [])
        .Any(known => known.DerivedType == type && known.TypeDiscriminator is not null);

    private static bool HasPublicField(Type type) => TypeMembers.DataFieldsOf(type).Any(static field => field.IsPublic);

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Called only where reflection is enabled.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Called only where reflection is enabled.")]
    private static void AddPublicFields(JsonTypeInfo contract)
    {
        foreach (var field in contract.Type.GetFields(TypeMembers.Public))
        {
            var name = contract.Options.PropertyNamingPolicy?.ConvertName(field.Name) ?? field.Name;
            var property = contract.CreateJsonPropertyInfo(field.FieldType, name);
            property.AttributeProvider = field;
            property.Get = field.GetValue;
            property.Set = field.SetValue;
            contract.Properties.Add(property);
        }
    }
}
