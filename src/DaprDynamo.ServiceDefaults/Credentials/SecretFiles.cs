using System.Text.RegularExpressions;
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

    // Null until the first load has succeeded.
    private Dictionary<string, SecretFile>? _lastValidByPath;

    // The files that have been invalid since the start.
    private List<SecretFile> _neverLoaded = [];

    public IConfigurationProvider Build(IConfigurationBuilder builder) => new Provider(this);

    /// <summary>Returns why files were skipped when the configuration was loaded.</summary>
    internal static IEnumerable<string> ListErrorsIn(IConfiguration configuration) =>
        ((IConfigurationRoot)configuration).Providers.OfType<Provider>().SelectMany(static provider => provider.Errors);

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

    /// <summary>Rejects the files that set the same key, except its clear owner: a copy must not disable its original.</summary>
    private List<SecretFile> RejectDuplicates(List<SecretFile> files)
    {
        var reasonsByPath = files.SelectMany(file => ClaimsOf(file, files), static (file, key) => (Key: key, File: file))
            .GroupBy(static use => use.Key, static use => use.File, StringComparer.OrdinalIgnoreCase)
            .Where(static setters => setters.Count() > 1)
            .SelectMany(setters => setters.Except(FindOwner(setters)).Select(file => (file.Path, Reason: Explain(file, setters))))
            .ToLookup(static loss => loss.Path, static loss => loss.Reason, StringComparer.Ordinal);
        return files.ConvertAll(file =>
            file.Error is null && reasonsByPath[file.Path].FirstOrDefault() is { } reason ? file.Reject(reason) : file);

        static string Explain(SecretFile file, IGrouping<string, SecretFile> setters) =>
            setters.First(other => other.Path != file.Path) switch
            {
                { Error: null } rival => $"sets '{setters.Key}', which conflicts with '{rival.Path}'",
                var rival => $"sets '{setters.Key}', which may conflict with the invalid file '{rival.Path}'",
            };
    }

    /// <summary>
    /// Returns the keys that no other file may set. An invalid file keeps its claims, or a stale copy could revive a revoked token. If it
    /// has been invalid since the start, they are the keys of the clients that it is named after.
    /// </summary>
    private IEnumerable<string> ClaimsOf(SecretFile file, List<SecretFile> files)
    {
        if ((file.Error is null ? file : _lastValidByPath?.GetValueOrDefault(file.Path)) is { } valid)
        {
            return valid.ListKeys();
        }

        return _lastValidByPath is null || _neverLoaded.Exists(old => old.Path == file.Path)
            ? files.SelectMany(static other => other.ListKeys()).Where(file.NameCovers)
            : [];
    }

    /// <summary>
    /// Between a client's own file and a shared one, either can be the stale one, with a revoked token. So a name decides only between
    /// files of one client.
    /// </summary>
    /// <returns>The file that has set the key so far, or else is named after its client; empty if there is none.</returns>
    private IEnumerable<SecretFile> FindOwner(IGrouping<string, SecretFile> setters)
    {
        var key = setters.Key;
        var previous = setters.Where(file =>
            _lastValidByPath?.GetValueOrDefault(file.Path)?.Settings.Any(setting => AreEqual(setting.Key, key)) == true);
        var named = setters.Where(file =>
            file.IsNamedAfterClientOf(key) && !setters.Any(other => other.Path != file.Path && other.IsSharedBeyondClientOf(key)));
        return previous.Concat(named).Take(1);
    }

    private bool IsKnown(string key) =>
        key.Split(':') is [_, var name, ..] && IsIn(section, key) && settingNames.Contains(name, StringComparer.OrdinalIgnoreCase);

    private (Dictionary<string, string?> Settings, List<SecretFile> Invalid) Load()
    {
        var files = RejectDuplicates(ReadFiles());
        var invalid = files.FindAll(static file => file.Error is not null);
        if (_lastValidByPath is null && invalid.Find(file => file.MayHoldHostSettings(IsKnown)) is { } needed)
        {
            throw Invalid($"{needed.Error}. Only a file of clients, such as Dynamo__Clients__NAME.json, can be skipped at startup");
        }

        _neverLoaded = _lastValidByPath is null ? invalid : _neverLoaded.FindAll(old => invalid.Exists(file => file.Path == old.Path));
        _lastValidByPath = files.Select(file => file.Error is null ? file : _lastValidByPath?.GetValueOrDefault(file.Path))
            .OfType<SecretFile>().ToDictionary(static file => file.Path, StringComparer.Ordinal);
        var settings = _lastValidByPath.Values.SelectMany(static file => file.Settings).Where(setting => IsIn(section, setting.Key))
            .DistinctBy(static setting => setting.Key, StringComparer.OrdinalIgnoreCase);
        return (new(settings, StringComparer.OrdinalIgnoreCase), invalid);
    }

    private List<SecretFile> ReadFiles()
    {
        try
        {
            return [.. List().Select(file => SecretFile.Read(file, isJson: file == path || HasJsonExtension(file))).Select(CheckKeys)];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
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

    private sealed class Provider(SecretFiles source) : ConfigurationProvider
    {
        private List<SecretFile> _invalid = [];
        private List<SecretFile> _neverLoaded = [];

        internal IEnumerable<string> Errors => _invalid.Select(static file => file.Error!);

        public override void Load()
        {
            (Data, _invalid) = source.Load();
            _neverLoaded = source._neverLoaded;
        }

        // .NET merges lists by index, so a longer list in the environment would keep tokens and rights that the files have removed.
        public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
        {
            var own = base.GetChildKeys([], parentPath).ToList();
            var isList = own.Count > 0 ? own.TrueForAll(IsIndex) : parentPath is not null && Data.ContainsKey(parentPath);
            var inherited = MayBeOverriddenBySkippedFile(parentPath) ? [] : earlierKeys.Where(key => !isList || !IsIndex(key));
            return own.Concat(inherited).Order(ConfigurationKeyComparer.Instance);
        }

        // Without the file, a token or a right that it has replaced would be valid again.
        private bool MayBeOverriddenBySkippedFile(string? listPath) =>
            listPath is not null && _neverLoaded.Exists(file => file.MayReplaceListOfClient(listPath));

        private static bool IsIndex(string key) => key.All(char.IsAsciiDigit);
    }
}
