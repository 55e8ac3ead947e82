using System.Collections;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>Classifies the properties of an options type: a value, a list, a section, or sections that the user names.</summary>
internal static class SettingShape
{
    /// <summary>
    /// Why settings may use reflection in a native program. The generated binder is no alternative: it skips init-only properties.
    /// </summary>
    internal const string MembersAreKept =
        "Callers keep all members of the options type, and a native host those of its subsections. NodeProgramTests sets each kind.";

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = MembersAreKept)]
    internal static IEnumerable<PropertyInfo> SettingsOf(Type options) => options
        .GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(static property => property.SetMethod is { IsPublic: true });

    /// <summary>Returns the options type of each named section; null if the type is not a dictionary.</summary>
    internal static Type? NamedSectionTypeOf(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IReadOnlyDictionary<,>) ? type.GenericTypeArguments[1] : null;

    internal static bool IsList(Type type) =>
        type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable)) && NamedSectionTypeOf(type) is null;

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = MembersAreKept)]
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = MembersAreKept)]
    internal static bool IsSection(Type type) =>
        type.IsClass && !type.IsAssignableTo(typeof(IEnumerable)) && !TypeDescriptor.GetConverter(type).CanConvertFrom(typeof(string));

    /// <summary>Compares two values of a setting: single values, lists of text, or sections of those.</summary>
    internal static bool AreEqual(object? first, object? second) => (first, second) switch
    {
        (IEnumerable<string> firstItems, IEnumerable<string> secondItems) => firstItems.SequenceEqual(secondItems),
        (not null, not null) when IsSection(first.GetType()) =>
            SettingsOf(first.GetType()).All(setting => AreEqual(setting.GetValue(first), setting.GetValue(second))),
        _ => Equals(first, second),
    };
}
