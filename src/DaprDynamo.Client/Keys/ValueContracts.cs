using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace DaprDynamo.Client.Keys;

/// <summary>Amends the serializer's contracts, so that a type reads back what it stores, or is refused.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A member that was trimmed holds no data of the application.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "An update checks what a trimmed setter does not read back.")]
internal static class ValueContracts
{
    private const BindingFlags Public = BindingFlags.Instance | BindingFlags.Public;
    private const BindingFlags Declared = Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    internal static void Amend(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }

        foreach (var property in contract.Properties.Where(property => IsOnlyStored(property, contract)))
        {
            property.Set = FindSetter(property.AttributeProvider);
        }

        // A type with only getters may keep its data in any form, as BigInteger does. It is read back only if each field has a getter.
        var hasOnlyGetters = contract.Properties.All(property => IsOnlyStored(property, contract));
        var unreadFields = contract.Type.GetFields(Declared).Where(IsState).ToHashSet();
        foreach (var property in contract.Properties.Where(property => IsOnlyStored(property, contract)))
        {
            if (FindFieldNamedLike(property.AttributeProvider) is { } field)
            {
                property.Set = field.SetValue;
                unreadFields.Remove(field);
            }
        }

        if (hasOnlyGetters && unreadFields.Count > 0)
        {
            contract.OnSerializing = contract.OnDeserializing = _ => throw new NotSupportedException(
                $"{contract.Type} would be read back without its data, which is in private fields. Use properties with setters, a "
                + "constructor with their names, [JsonInclude], or a converter.");
        }
        else if (!contract.Type.IsSealed)
        {
            RefuseHiddenMembers(contract);
        }
    }

    /// <summary>Whether a property is written, although nothing receives it on a read. A computed property is one.</summary>
    internal static bool IsOnlyStored(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var preferred = owner.PreferredPropertyObjectCreationHandling ?? owner.Options.PreferredObjectCreationHandling;
        var isPopulated = (property.ObjectCreationHandling ?? preferred) == JsonObjectCreationHandling.Populate
            && !property.PropertyType.IsValueType && property.PropertyType != typeof(string);
        return property is { Get: not null, Set: null, AssociatedParameter: null } && !isPopulated;
    }

    private static Action<object, object?>? FindSetter(ICustomAttributeProvider? member) => member switch
    {
        MemberInfo any when IsIgnoredByReads(any) => null,
        FieldInfo field => field.SetValue,
        PropertyInfo { SetMethod: { } setter } =>
            (owner, value) => setter.Invoke(owner, BindingFlags.DoNotWrapExceptions, binder: null, [value], culture: null),
        PropertyInfo property => FindSetter(property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", Declared)),
        _ => null,
    };

    private static FieldInfo? FindFieldNamedLike(ICustomAttributeProvider? member) =>
        member is PropertyInfo property && !IsIgnoredByReads(property)
            ? Array.Find(property.DeclaringType!.GetFields(Declared), field => IsFieldOf(property, field))
            : null;

    /// <summary>Whether a field has the property's name, as <c>_items</c> has, and can hold what the serializer reads for it.</summary>
    private static bool IsFieldOf(PropertyInfo property, FieldInfo field)
    {
        var type = field.FieldType;
        var isStandardCollection = property.PropertyType.IsInterface && property.PropertyType.IsAssignableFrom(type) && type.IsGenericType
            && (type.GetGenericTypeDefinition() == typeof(List<>) || IsDictionaryOf(property, type));
        return field.Name.TrimStart('_').Equals(property.Name, StringComparison.OrdinalIgnoreCase)
            && (type == property.PropertyType || isStandardCollection);
    }

    // For an interface that takes only one type argument, such as a collection of pairs, the serializer creates a list.
    private static bool IsDictionaryOf(PropertyInfo property, Type type) =>
        type.GetGenericTypeDefinition() == typeof(Dictionary<,>) && property.PropertyType.GenericTypeArguments.Length == 2;

    // The conditions that only omit a null or a default leave the member readable.
    private static bool IsIgnoredByReads(MemberInfo member) => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
        is not (null or JsonIgnoreCondition.Never or JsonIgnoreCondition.WhenWritingNull or JsonIgnoreCondition.WhenWritingDefault);

    private static bool IsState(FieldInfo field) => !IsIgnoredByReads(field) && !field.FieldType.IsSubclassOf(typeof(Delegate));

    /// <summary>Inside a value, only a type discriminator can bring a derived type back, so it must not be stored as its base.</summary>
    private static void RefuseHiddenMembers(JsonTypeInfo contract)
    {
        var ownCallback = contract.OnSerializing;
        var hiddenByType = new ConcurrentDictionary<Type, string?>();
        contract.OnSerializing = value =>
        {
            var actual = value.GetType();
            if (actual != contract.Type && hiddenByType.GetOrAdd(actual, FindHiddenMember, contract.Type) is { } member)
            {
                throw new NotSupportedException(
                    $"A {actual} would be stored without '{member}', because it is declared as {contract.Type}. Add [JsonDerivedType] to "
                    + "that type, or declare the value with its own type and list it in your JSON context, if you have one.");
            }

            ownCallback?.Invoke(value);
        };
    }

    private static string? FindHiddenMember(Type actual, Type declared) =>
        NamesOf(actual).Except(declared.GetInterfaces().Append(declared).SelectMany(NamesOf)).FirstOrDefault();

    private static IEnumerable<string> NamesOf(Type type) => type.GetProperties(Public).Concat<MemberInfo>(type.GetFields(Public))
        .Where(static member => !IsIgnoredByReads(member)).Select(static member => member.Name);
}
