using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>Binds a configuration section, and rejects keys and values that the standard binder would silently ignore.</summary>
public static partial class SectionBinding
{
    /// <summary>
    /// Binds the section's values to the options object. Named sections have different authors, so a mistake in one is no error here: the
    /// host checks each with <see cref="FindErrorInNamedSection"/>.
    /// </summary>
    /// <exception cref="OptionsValidationException">Keys are unknown, or a value cannot be read.</exception>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = SettingShape.MembersAreKept)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = SettingShape.MembersAreKept)]
    internal static void Bind<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] T>(IConfigurationSection section, T options)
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

    /// <summary>Returns the first key or value of a named section that does not fit <typeparamref name="T"/>; null if all do.</summary>
    public static string? FindErrorInNamedSection<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] T>(
        IConfigurationSection named)
    {
        // A token or a prefix in place of a name would make its value, such as "true" or "*", a token or a right. Do not quote it.
        if (named.AsEnumerable(makePathsRelative: true).Any(static setting => !PlainNames().IsMatch(setting.Key)))
        {
            return $"'{named.Path}' has a value where a name belongs; write each list as \"Name\": [\"value\"]";
        }

        // The binder skips a name without settings.
        return string.IsNullOrEmpty(named.Value) && !named.GetChildren().Any()
            ? $"'{named.Path}' is empty"
            : FindErrorsInSetting(named, typeof(T)).FirstOrDefault();
    }

    internal static string DescribeUnknownSetting(string path, IEnumerable<string> knownNames) =>
        EditDistance.FindClosest(ConfigurationPath.GetSectionKey(path), knownNames) is { } nearest
            ? $"unknown setting '{path}' (did you mean '{nearest}'?)"
            : $"unknown setting '{path}'";

    private static IEnumerable<string> FindErrorsInSection(IConfigurationSection section, Type options)
    {
        var settings = SettingShape.SettingsOf(options)
            .ToDictionary(static property => property.Name, static property => property.PropertyType, StringComparer.OrdinalIgnoreCase);
        return section.GetChildren().SelectMany(key => settings.TryGetValue(key.Key, out var type)
            ? FindErrorsInSetting(key, type)
            : [DescribeUnknownSetting(key.Path, settings.Keys)]);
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

        var hasNamedSections = SettingShape.NamedSectionTypeOf(type) is not null;
        if (!hasNamedSections && !SettingShape.IsSection(type))
        {
            return key.GetChildren().Any() ? [$"'{key.Path}' is a single value, not a section"] : [];
        }

        if (hasValue)
        {
            return [$"'{key.Path}' is a section, not a single value"];
        }

        return hasNamedSections ? [] : FindErrorsInSection(key, type);
    }

    [GeneratedRegex(@"^[\w.-]{1,20}(:[\w.-]{1,20})*\z")]
    private static partial Regex PlainNames();
}
