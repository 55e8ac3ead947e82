using System.Text.RegularExpressions;
using DaprDynamo.Disk;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>
/// A configuration source for mounted secrets: a JSON file, or a folder of <see cref="SecretFile"/>s. An invalid file holds up no other.
/// It keeps the settings that it had when it was last valid. At startup it has none, so the start fails if the host may depend on it.
/// </summary>
/// <param name="section">The host's section.</param>
/// <param name="path">The file or folder.</param>
/// <param name="settingNames">The names that are valid directly below the section.</param>
internal sealed partial class SecretFiles(string section, string path, IReadOnlyCollection<string> settingNames) : IConfigurationSource
{
    private const string ClientsName = "Clients";

    // Nodes and a portal can share the files. Each takes only its own section.
    private static readonly string[] Sections = ["Dynamo", "Portal"];

    // What each file stands for: its last valid content, or the invalid file itself if it has been invalid since the first load.
    private Dictionary<string, SecretFile>? _effectiveByPath;
    private bool _isFolder;

    public IConfigurationProvider Build(IConfigurationBuilder builder) => new Provider(this);

    /// <summary>Returns what went wrong when the configuration loaded its secret files.</summary>
    internal static SecretFaults FindFaultsIn(IConfigurationRoot configuration) =>
        configuration.Providers.OfType<Provider>().SingleOrDefault()?.Faults ?? SecretFaults.None;

    /// <summary>Lists the files, except documentation and those of editors and Kubernetes. A backup can hold a revoked token.</summary>
    internal IEnumerable<string> List() => Directory.Exists(path)
        ? Directory.EnumerateFiles(path).Concat(Directory.EnumerateDirectories(path).Where(IsInPlaceOfFile))
            .Where(static file => !IgnoredName().IsMatch(Path.GetFileName(file))).Order(StringComparer.Ordinal)
        : [path];

    // Docker creates a folder if the source of a mounted file is missing. Skipping it could turn authentication off.
    private static bool IsInPlaceOfFile(string folder) => HasJsonExtension(folder)
        || Array.Exists(Sections, known => Path.GetFileName(folder).StartsWith($"{known}__", StringComparison.OrdinalIgnoreCase));

    private static bool HasJsonExtension(string file) => file.EndsWith(".json", StringComparison.OrdinalIgnoreCase);

    private static bool IsIn(string section, string key) => AreEqual(key.Split(':')[0], section);

    private static bool AreEqual(string key, string other) => key.Equals(other, StringComparison.OrdinalIgnoreCase);

    private bool IsKnown(string key) =>
        key.Split(':') is [_, var name, ..] && IsIn(section, key) && settingNames.Contains(name, StringComparer.OrdinalIgnoreCase);

    private Content Load()
    {
        var files = ReadFiles();
        var previous = _effectiveByPath;
        var effective = files.Select(file => file.Error is null || previous is null ? file : previous.GetValueOrDefault(file.Path))
            .OfType<SecretFile>().ToList();
        _effectiveByPath = effective.ToDictionary(static file => file.Path, StringComparer.Ordinal);
        var neverLoaded = effective.FindAll(static file => file.Error is not null);
        if (neverLoaded.Find(file => file.MayHoldHostSettings(IsKnown)) is { } needed)
        {
            throw Invalid($"{needed.Error}. Only a file of clients, such as Dynamo__Clients__NAME.json, can be skipped at startup");
        }

        var own = effective.ConvertAll(file => file with { Settings = [.. file.Settings.Where(setting => IsIn(section, setting.Key))] });
        var merge = SecretMerge.Of(own);
        if (merge.HostConflict is { } conflict)
        {
            throw Invalid(conflict);
        }

        var skipped = files.FindAll(static file => file.Error is not null);
        var blankTokens = own.SelectMany(static file => SecretFaults.FindBlankTokens($"'{file.Path}'", file.Settings));
        var faults = new SecretFaults(
            [.. skipped.Select(static file => file.Error!), .. merge.ListConflicts, .. blankTokens],
            skipped.Exists(static file => file.MayHoldClients),
            EmptyFolder: files.Count == 0 ? path : null);
        return new(merge.Settings, neverLoaded, faults);
    }

    private List<SecretFile> ReadFiles()
    {
        // A lost mount is not an edit that deletes all files, which would make the environment's tokens valid again.
        var isFolder = Directory.Exists(path);
        if (_isFolder && !isFolder)
        {
            throw Invalid($"the folder '{path}' is missing");
        }

        _isFolder = isFolder;
        try
        {
            return [.. List().Select(file => SecretFile.Read(file, isJson: file == path || HasJsonExtension(file))).Select(CheckKeys)];
        }
        catch (Exception failure) when (DiskErrors.IsFileError(failure))
        {
            throw Invalid($"'{path}' cannot be read: {failure.Message.TrimEnd('.')}");
        }
    }

    private SecretFile CheckKeys(SecretFile file)
    {
        // The JSON parser does not know that "a__b" is the same key as "b" within "a".
        var duplicates = file.ListKeys().CountBy(static key => key, StringComparer.OrdinalIgnoreCase).Where(static use => use.Value > 1);
        var errors = file.Settings.Select(setting => FindError(setting.Key, setting.Value)).OfType<string>()
            .Concat(duplicates.Select(static use => $"sets '{use.Key}' twice"));
        return errors.FirstOrDefault() is { } error ? file.Reject(error) : file;
    }

    private string? FindError(string key, string? value) => key.Split(':') switch
    {
        _ when !Array.Exists(Sections, known => IsIn(known, key)) => $"has a setting outside the sections {string.Join(" and ", Sections)}",
        [_, var name, ..] when IsIn(section, key) && !IsKnown(key) =>
            $"has the {SectionBinding.DescribeUnknownSetting($"{section}:{name}", settingNames)}",
        [_, var name] when AreEqual(name, ClientsName) && !string.IsNullOrEmpty(value) => $"sets '{key}', a section, to a single value",
        _ => null,
    };

    [GeneratedRegex(
        @"^([.#]|README(\.txt)?\z)|(~|\.(bak|old|orig|save|swp|tmp|md))\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex IgnoredName();

    private OptionsValidationException Invalid(string reason) =>
        new(section, typeof(SecretFiles), [$"'{section}:{Secrets.PathSetting}': {reason}"]);

    private sealed record Content(Dictionary<string, string?> Settings, List<SecretFile> NeverLoaded, SecretFaults Faults);

    private sealed class Provider(SecretFiles source) : ConfigurationProvider
    {
        private List<SecretFile> _neverLoaded = [];

        internal SecretFaults Faults { get; private set; } = SecretFaults.None;

        public override void Load() => (Data, _neverLoaded, Faults) = source.Load();

        public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
        {
            // The values of a file that was never loaded are unknown, so a value of any other source may be one that the file has revoked.
            if (parentPath is not null && _neverLoaded.Exists(file => file.MayReplaceListOfClient(parentPath)))
            {
                return [];
            }

            // .NET merges lists by index, so a longer list in the environment would keep tokens and rights that the files have removed.
            var own = base.GetChildKeys([], parentPath).ToList();
            var isList = own.Count > 0 ? own.TrueForAll(IsIndex) : parentPath is not null && Data.ContainsKey(parentPath);
            return own.Concat(earlierKeys.Where(key => !isList || !IsIndex(key))).Order(ConfigurationKeyComparer.Instance);
        }

        private static bool IsIndex(string key) => key.All(char.IsAsciiDigit);
    }
}
