using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>
/// A configuration source for mounted secrets: a JSON file, or a folder. In a folder, each <c>.json</c> file holds several settings, and
/// every other file holds the one setting that it is named after, such as <c>Dynamo__ApiToken</c>. Error messages never quote a file's
/// content.
/// </summary>
internal sealed partial class SecretFiles(string section, string path) : IConfigurationSource
{
    // A wrong path must not make the host read a large file once a second.
    private const int MaxFileSizeBytes = 4 * 1024 * 1024;

    // Nodes and a portal can share the files. Each takes only its own section.
    private static readonly string[] Sections = ["Dynamo", "Portal"];

    public IConfigurationProvider Build(IConfigurationBuilder builder) => new Provider(this);

    /// <summary>Lists the files, except those of editors and Kubernetes. A backup copy can hold a revoked token.</summary>
    internal IEnumerable<string> List() => Directory.Exists(path)
        ? Directory.EnumerateFiles(path).Where(static file => !HiddenOrBackup().IsMatch(Path.GetFileName(file)))
            .Order(StringComparer.Ordinal)
        : [path];

    private Dictionary<string, string?> ReadSettings()
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        try
        {
            foreach (var (key, value) in List().SelectMany(Read))
            {
                if (!Array.Exists(Sections, known => IsIn(known, key)))
                {
                    throw Invalid($"'{path}' has a setting outside the sections {string.Join(" and ", Sections)}");
                }

                var isNew = settings.TryAdd(key, value);
                if (!isNew)
                {
                    throw Invalid($"'{key}' is set in two files of '{path}'");
                }
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Invalid($"'{path}' cannot be read: {failure.Message.TrimEnd('.')}");
        }

        return new(settings.Where(setting => IsIn(section, setting.Key)), StringComparer.OrdinalIgnoreCase);
    }

    private static bool IsIn(string section, string key) => key.Split(':')[0].Equals(section, StringComparison.OrdinalIgnoreCase);

    private IEnumerable<KeyValuePair<string, string?>> Read(string file)
    {
        using var content = File.OpenRead(file);
        if (!content.CanSeek || content.Length > MaxFileSizeBytes)
        {
            throw Invalid($"'{file}' must be a regular file of at most 4 MiB");
        }

        if (file == path || file.EndsWith(".json", StringComparison.OrdinalIgnoreCase))
        {
            return ReadJson(file, content);
        }

        var key = Path.GetFileName(file).Replace("__", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal);
        if (!SettingKey().IsMatch(key))
        {
            throw Invalid($"'{file}' must end in .json, or be named after a setting, such as {section}__ApiToken");
        }

        // An empty file is more likely a failed command than a wish to turn authentication off.
        using var reader = new StreamReader(content);
        var value = reader.ReadToEnd().TrimEnd('\r', '\n');
        return value.Length > 0 && !value.AsSpan().ContainsAny('\r', '\n')
            ? [new(key, value)]
            : throw Invalid($"'{file}' must contain exactly one line; to unset the setting, delete the file");
    }

    private List<KeyValuePair<string, string?>> ReadJson(string file, Stream content)
    {
        try
        {
            var provider = new JsonLeaves();
            provider.Load(content);
            return [.. provider.Settings.Select(static setting => KeyValuePair.Create(ToConfigurationKey(setting.Key), setting.Value))];
        }
        catch (JsonException malformed)
        {
            throw Invalid($"'{file}' is not valid JSON, see line {malformed.LineNumber + 1}");
        }
        catch (FormatException)
        {
            throw Invalid($"'{file}' must contain one JSON object, without duplicate names");
        }

        static string ToConfigurationKey(string name) => name.Replace("__", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal);
    }

    [GeneratedRegex(@"^[.#]|(~|\.(bak|old|orig|save|swp|tmp))\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex HiddenOrBackup();

    // The last part is a name or an index. A suffix after an index would make a copy of a file another item of its list.
    [GeneratedRegex(@":([A-Za-z]+|[0-9]+)\z")]
    private static partial Regex SettingKey();

    private OptionsValidationException Invalid(string reason) =>
        new(section, typeof(SecretFiles), [$"'{section}:{Secrets.PathSetting}': {reason}"]);

    private sealed class Provider(SecretFiles source) : ConfigurationProvider
    {
        public override void Load() => Data = source.ReadSettings();

        // .NET merges lists by index, so a longer list in the environment would keep tokens and rights that the files have removed.
        public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
        {
            var own = base.GetChildKeys([], parentPath).ToList();
            var isList = own.Count > 0 ? own.TrueForAll(IsIndex) : parentPath is not null && Data.ContainsKey(parentPath);
            return own.Concat(earlierKeys.Where(key => !isList || !IsIndex(key))).Order(ConfigurationKeyComparer.Instance);
        }

        private static bool IsIndex(string key) => key.All(char.IsAsciiDigit);
    }

    /// <summary>Exposes what .NET's JSON provider has parsed. Enumerating it through a configuration takes quadratic time.</summary>
    private sealed class JsonLeaves() : Microsoft.Extensions.Configuration.Json.JsonStreamConfigurationProvider(new())
    {
        internal IDictionary<string, string?> Settings => Data;
    }
}
