using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace DaprDynamo.Client.Keys;

/// <summary>Finds by reflection where a type keeps its data, which a serializer contract does not show.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A member that was trimmed only disables a check.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A member that was trimmed only disables a check.")]
internal static class TypeMembers
{
    internal const BindingFlags Public = BindingFlags.Instance | BindingFlags.Public;

    internal const BindingFlags Declared = Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Returns the type, its bases from the nearest, and then its interfaces.</summary>
    internal static IEnumerable<Type> AncestorsOf(Type type) => TypeAndBasesOf(type).Concat(type.GetInterfaces());

    /// <summary>Returns the public properties that the serializer would store by default.</summary>
    internal static IEnumerable<PropertyInfo> PublicPropertiesOf(Type type) =>
        type.GetProperties(Public).Where(static property => property.GetIndexParameters().Length == 0 && !IsIgnored(property));

    /// <summary>Returns the instance fields of any visibility, except delegates.</summary>
    internal static IEnumerable<FieldInfo> FieldsOf(Type type) => TypeAndBasesOf(type)
        .SelectMany(static owner => owner.GetFields(Declared))
        .Where(static field => !typeof(Delegate).IsAssignableFrom(field.FieldType));

    /// <summary>Like <see cref="FieldsOf"/>, without those that are ignored.</summary>
    internal static IEnumerable<FieldInfo> DataFieldsOf(Type type) => FieldsOf(type).Where(static field => !IsIgnored(field)
        && !field.DeclaringType!.GetProperties(Declared).Any(property => IsIgnored(property) && IsBackingField(field, property)));

    /// <summary>Whether the compiler stores the property in a field. Native AOT can hide the field, but not the getter.</summary>
    internal static bool IsAutomatic(PropertyInfo property, Type owner) =>
        property.GetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) == true
        || DataFieldsOf(owner).Any(field => IsBackingField(field, property));

    private static IEnumerable<Type> TypeAndBasesOf(Type type)
    {
        for (var next = type; next is not null; next = next.BaseType)
        {
            yield return next;
        }
    }

    private static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always };

    private static bool IsBackingField(FieldInfo field, PropertyInfo property) => field.Name == $"<{property.Name}>k__BackingField";
}
