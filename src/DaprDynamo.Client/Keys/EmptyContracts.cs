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
/// A tuple is stored with its fields. Any other such value is rejected, unless it has no data to lose.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A member that was trimmed only disables the check.")]
internal static class EmptyContracts
{
    private const BindingFlags InstanceMembers = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    internal static void Amend(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || !CarriesNoData(contract))
        {
            return;
        }

        if (typeof(ITuple).IsAssignableFrom(contract.Type) && JsonSerializer.IsReflectionEnabledByDefault)
        {
            AddPublicFields(contract);
            return;
        }

        var declared = contract.Type;
        var ownCallback = contract.OnSerializing;
        contract.OnSerializing = value =>
        {
            ThrowIfHasData(value.GetType(), declared);
            ownCallback?.Invoke(value);
        };
        if (HasData(declared))
        {
            // Reading would discard what other options have stored.
            contract.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        }
    }

    // A type that has public properties, but none in its contract, is left alone: the application has removed them, or its source-generated
    // context only serializes. BigInteger has properties, but none with its digits.
    private static bool CarriesNoData(JsonTypeInfo contract) =>
        contract.Type == typeof(BigInteger) || (contract.Properties.Count == 0 && !HasPublicProperty(contract.Type));

    private static bool HasPublicProperty(Type type) =>
        Array.Exists(type.GetProperties(BindingFlags.Instance | BindingFlags.Public), static one => one.GetIndexParameters().Length == 0);

    private static bool HasData(Type? type) =>
        type is not null
        && (Array.Exists(type.GetFields(InstanceMembers), static field => !field.IsDefined(typeof(JsonIgnoreAttribute)))
            || HasData(type.BaseType));

    private static void ThrowIfHasData(Type actual, Type declared)
    {
        if (!HasData(actual))
        {
            return;
        }

        throw new NotSupportedException(actual == declared
            ? $"A value of type {actual} would be stored without its data, which is in fields or in members that are not public. "
                + "Use public properties, [JsonInclude], the option IncludeFields, or a converter."
            : $"A value of type {actual} would be stored without its data, because it is declared as {declared}, which has no properties. "
                + $"Declare it with its own type, or add [JsonDerivedType] to {declared}.");
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Called only where reflection is enabled.")]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Called only where reflection is enabled.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Called only where reflection is enabled.")]
    private static void AddPublicFields(JsonTypeInfo contract)
    {
        foreach (var field in contract.Type.GetFields(BindingFlags.Instance | BindingFlags.Public))
        {
            var name = contract.Options.PropertyNamingPolicy?.ConvertName(field.Name) ?? field.Name;
            var property = contract.CreateJsonPropertyInfo(field.FieldType, name);
            property.Get = field.GetValue;
            property.Set = field.SetValue;
            contract.Properties.Add(property);
        }
    }
}
