using System.Collections;
using System.ComponentModel;
using System.Reflection;

namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>Classifies the properties of an options type: a value, a list, a section, or sections that the user names.</summary>
internal static class SettingShape
{
    internal static IEnumerable<PropertyInfo> SettingsOf(Type options) => options
        .GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(static property => property.SetMethod is { IsPublic: true });

    /// <summary>Returns the options type of each named section; null if the type is not a dictionary.</summary>
    internal static Type? NamedSectionTypeOf(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IReadOnlyDictionary<,>) ? type.GenericTypeArguments[1] : null;

    internal static bool IsList(Type type) =>
        type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable)) && NamedSectionTypeOf(type) is null;

    internal static bool IsSection(Type type) =>
        type.IsClass && !type.IsAssignableTo(typeof(IEnumerable)) && !TypeDescriptor.GetConverter(type).CanConvertFrom(typeof(string));
}
