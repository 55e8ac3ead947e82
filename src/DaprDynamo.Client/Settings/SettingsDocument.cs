using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Extensions.Configuration.Json;

namespace DaprDynamo.Client.Settings;

/// <summary>The settings in one version of a key, flattened like <c>appsettings.json</c>. Immutable.</summary>
internal sealed class SettingsDocument
{
    private readonly IDictionary<string, string?> _values;

    private SettingsDocument(IDictionary<string, string?> values) => _values = values;

    /// <exception cref="FormatException">The key holds no settings. The message names the remedy, and quotes no value.</exception>
    internal static SettingsDocument Parse(string key, IReadOnlyList<RawJson> siblings, bool isOptional)
    {
        if (siblings.Count == 0)
        {
            return isOptional
                ? new(new Dictionary<string, string?>(StringComparer.Ordinal))
                : throw Invalid(key, "has no value. Write a JSON object to it, or set IsOptional");
        }

        var first = Parse(key, siblings[0]);
        return siblings.Skip(1).All(other => first.HasSameValues(Parse(key, other)))
            ? first
            : throw Invalid(key, "has concurrent values that differ. Overwrite it with the right one");
    }

    internal bool HasSameValues(SettingsDocument other) => _values.Count == other._values.Count
        && _values.All(setting => other._values.TryGetValue(setting.Key, out var value) && value == setting.Value);

    internal Dictionary<string, string?> CopyValues() => new(_values, StringComparer.OrdinalIgnoreCase);

    private static SettingsDocument Parse(string key, RawJson value)
    {
        string problem;
        try
        {
            using var document = JsonDocument.Parse(value.Utf8);
            if (document.RootElement.ValueKind == JsonValueKind.Object && HasDistinctNames(document.RootElement))
            {
                using var stream = new MemoryStream(value.Utf8.ToArray());
                return new(new Flattener().Flatten(stream));
            }

            problem = document.RootElement.ValueKind == JsonValueKind.Object
                ? "has names that differ only in case. Remove one of them"
                : "does not hold a JSON object. Write an object like appsettings.json";
        }
        catch (JsonException)
        {
            problem = "is nested more than 64 levels deep. Remove some levels";
        }
        catch (FormatException)
        {
            problem = "has a setting twice, once under a name with a colon. Remove one of them";
        }
        catch (InvalidOperationException)
        {
            problem = "has a string that is not valid Unicode. Correct its escape sequences";
        }

        throw Invalid(key, problem);
    }

    // The flattener would silently merge two objects whose names differ only in case.
    private static bool HasDistinctNames(JsonElement element)
    {
        if (element.ValueKind != JsonValueKind.Object)
        {
            return element.ValueKind != JsonValueKind.Array || element.EnumerateArray().All(HasDistinctNames);
        }

        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        return element.EnumerateObject().All(member => names.Add(member.Name) && HasDistinctNames(member.Value));
    }

    private static FormatException Invalid(string key, string problem) => new($"The settings key '{key}' {problem}.");

    private sealed class Flattener() : JsonStreamConfigurationProvider(new())
    {
        internal IDictionary<string, string?> Flatten(Stream json)
        {
            Load(json);
            return Data;
        }
    }
}
