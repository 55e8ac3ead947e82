using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>Binds a configuration section, and rejects keys and values that the standard binder would silently ignore.</summary>
internal static class SectionBinding
{
    /// <summary>Binds the section's values to the options object.</summary>
    /// <exception cref="OptionsValidationException">Keys are unknown, or a value cannot be read.</exception>
    public static void Bind<T>(IConfigurationSection section, T options)
        where T : class
    {
        var properties = typeof(T).GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(property => property.SetMethod is { IsPublic: true })
            .ToDictionary(property => property.Name, property => property.PropertyType, StringComparer.OrdinalIgnoreCase);
        List<string> failures = [.. section.GetChildren().Select(key => FindSettingError(key, properties)).OfType<string>()];
        if (failures.Count == 0)
        {
            try
            {
                section.Bind(options);
                return;
            }
            catch (InvalidOperationException unreadable)
            {
                failures.Add(unreadable.Message);
            }
        }

        throw new OptionsValidationException(Microsoft.Extensions.Options.Options.DefaultName, typeof(T), failures);
    }

    private static string? FindSettingError(IConfigurationSection key, Dictionary<string, Type> properties)
    {
        if (!properties.TryGetValue(key.Key, out var type))
        {
            var nearest = properties.Keys.MinBy(name => EditDistance.Between(key.Key, name))!;
            return $"unknown setting '{key.Path}' (did you mean '{nearest}'?)";
        }

        var isList = type != typeof(string) && type.IsAssignableTo(typeof(System.Collections.IEnumerable));
        if (isList)
        {
            return string.IsNullOrEmpty(key.Value) ? null : $"'{key.Path}' is a list: set '{key.Path}:0' for its first value";
        }

        return key.GetChildren().Any() ? $"'{key.Path}' is a single value, not a section" : null;
    }
}
