using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>Binds a configuration section, and rejects keys and values that the standard binder would silently ignore.</summary>
internal static class SectionBinding
{
    /// <summary>Binds the section's values to the options object.</summary>
    /// <exception cref="OptionsValidationException">Keys are unknown, or a value cannot be read.</exception>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = SettingShape.MembersAreKept)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = SettingShape.MembersAreKept)]
    public static void Bind<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] T>(IConfigurationSection section, T options)
        where T : class
    {
        List<string> failures = [.. FindErrorsInSection(section, typeof(T))];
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

    private static IEnumerable<string> FindErrorsInSection(IConfigurationSection section, Type options)
    {
        var settings = SettingShape.SettingsOf(options)
            .ToDictionary(static property => property.Name, static property => property.PropertyType, StringComparer.OrdinalIgnoreCase);
        return section.GetChildren().SelectMany(key => settings.TryGetValue(key.Key, out var type)
            ? FindErrorsInSetting(key, type)
            : [$"unknown setting '{key.Path}' (did you mean '{settings.Keys.MinBy(name => EditDistance.Between(key.Key, name))}'?)"]);
    }

    private static IEnumerable<string> FindErrorsInSetting(IConfigurationSection key, Type type)
    {
        var hasValue = !string.IsNullOrEmpty(key.Value);
        if (SettingShape.IsList(type))
        {
            return hasValue
                ? [$"'{key.Path}' is a list: set '{key.Path}:0' for its first value"]
                : key.GetChildren().Where(static item => item.Value is null).SelectMany(item => FindErrorsInSetting(item, typeof(string)));
        }

        var namedSectionType = SettingShape.NamedSectionTypeOf(type);
        if (namedSectionType is null && !SettingShape.IsSection(type))
        {
            return key.GetChildren().Any() ? [$"'{key.Path}' is a single value, not a section"] : [];
        }

        if (hasValue)
        {
            return [$"'{key.Path}' is a section, not a single value"];
        }

        return namedSectionType is null
            ? FindErrorsInSection(key, type)
            : key.GetChildren().SelectMany(named => FindErrorsInNamedSection(named, namedSectionType));
    }

    // The binder would skip a name without settings.
    private static IEnumerable<string> FindErrorsInNamedSection(IConfigurationSection named, Type options) =>
        string.IsNullOrEmpty(named.Value) && !named.GetChildren().Any()
            ? [$"'{named.Path}' is empty"]
            : FindErrorsInSetting(named, options);
}
