using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Disk;
using Microsoft.Extensions.Configuration;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>
/// One of the <see cref="SecretFiles"/>. A JSON file holds several settings, and any other file holds the one setting that it is named
/// after, such as <c>Dynamo__ApiToken</c>. A JSON file that is named after clients, such as <c>Dynamo__Clients__cart.json</c>, is taken to
/// hold only those while it cannot be parsed.
/// </summary>
internal sealed partial record SecretFile(string Path)
{
    private const string ClientsKey = "Dynamo:Clients";

    // A wrong path must not make the host read a large file once a second.
    private const int MaxSizeBytes = 4 * 1024 * 1024;

    internal IReadOnlyList<KeyValuePair<string, string?>> Settings { get; init; } = [];

    /// <summary>Why the file is invalid; null if it is valid. It never quotes a value.</summary>
    internal string? Error { get; init; }

    internal bool IsJson { get; private init; }

    internal bool MayHoldClients => PossibleKeys.Any(static key => ClientSectionOf(key) is not null);

    /// <summary>The file's name as a configuration key.</summary>
    private string Name { get; init; } = "";

    private bool IsNamedAfterClients => ClientSectionOf(Name) is not null;

    /// <summary>
    /// The settings and sections that the file stands for, even if it is invalid. If it cannot be parsed, only its name counts. The text of
    /// a truncated file does not show what is missing, which could be the cluster token.
    /// </summary>
    private IReadOnlyList<string> PossibleKeys { get; init; } = [];

    internal static SecretFile Read(string path, bool isJson)
    {
        var name = ToConfigurationKey(isJson ? System.IO.Path.GetFileNameWithoutExtension(path) : System.IO.Path.GetFileName(path));
        var file = new SecretFile(path) { Name = name, IsJson = isJson, PossibleKeys = isJson || IsMeantAsSetting(name) ? [name] : [] };
        if (Directory.Exists(path))
        {
            return file.Reject("is a folder, but must be a file");
        }

        try
        {
            using var content = File.OpenRead(path);
            if (!content.CanSeek || content.Length > MaxSizeBytes)
            {
                return file.Reject("must be a regular file of at most 4 MiB");
            }

            using var reader = new StreamReader(content);
            var text = reader.ReadToEnd();
            return isJson ? file.ParseJson(text) : file.ParseValue(text);
        }
        catch (Exception failure) when (DiskErrors.IsFileError(failure))
        {
            return file.Reject($"cannot be read: {failure.Message.TrimEnd('.')}");
        }
    }

    internal SecretFile Reject(string reason) => this with { Settings = [], Error = $"'{Path}' {reason}" };

    /// <summary>
    /// Returns whether the file may hold more than named clients, so that a host must not start without it. In a file that is named after
    /// clients, an unknown key is a mistake in one of them.
    /// </summary>
    internal bool MayHoldHostSettings(Func<string, bool> isKnown) =>
        PossibleKeys.Any(key => ClientSectionOf(key) is null && (!IsNamedAfterClients || isKnown(key)));

    /// <summary>Returns whether a key is neither a client's, nor one of the sections above the clients, which files may share.</summary>
    internal static bool IsHostSetting(string key) => key.Contains(':', StringComparison.Ordinal) && !IsWithin(key, ClientsKey);

    /// <summary>Returns the keys that the file sets. An empty section of clients sets nothing.</summary>
    internal IEnumerable<string> ListKeys() => Settings
        .Where(static setting => !IsWithin(ClientsKey, setting.Key) || !string.IsNullOrEmpty(setting.Value))
        .Select(static setting => setting.Key);

    /// <summary>Returns whether the file may replace a list of a named client, such as its tokens.</summary>
    internal bool MayReplaceListOfClient(string key) =>
        key.Split(':').Length > 3 && PossibleKeys.Select(ClientSectionOf).Any(section => section is not null && IsWithin(key, section));

    private static string ToConfigurationKey(string name) => name.Replace("__", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal);

    private static bool IsWithin(string key, string section) => $"{key}:".StartsWith($"{section}:", StringComparison.OrdinalIgnoreCase);

    // A file such as "api-token" was meant to set something, although its name is wrong.
    private static bool IsMeantAsSetting(string name) => name.StartsWith("Dynamo", StringComparison.OrdinalIgnoreCase)
        || name.StartsWith("Portal", StringComparison.OrdinalIgnoreCase) || name.Contains("token", StringComparison.OrdinalIgnoreCase);

    /// <returns>The section of the key's client, or that of all clients; null for any other key.</returns>
    private static string? ClientSectionOf(string key) => key.ToUpperInvariant().Split(':') switch
    {
        ["DYNAMO", "CLIENTS"] => ClientsKey,
        ["DYNAMO", "CLIENTS", var client, ..] => $"{ClientsKey}:{client}",

        // Only clients have these lists, so the mistake is in the name of a section above.
        [.., var client, "TOKENS" or "READ" or "WRITE", _] => $"{ClientsKey}:{client}",
        _ => null,
    };

    private SecretFile ParseValue(string text)
    {
        if (!SettingKey().IsMatch(Name))
        {
            return Reject("must end in .json, or be named after a setting, such as Dynamo__ApiToken");
        }

        // An empty file is more likely a failed command than a wish to turn authentication off.
        var value = text.TrimEnd('\r', '\n');
        return value.Length > 0 && !value.AsSpan().ContainsAny('\r', '\n')
            ? this with { Settings = [new(Name, value)] }
            : Reject("must contain exactly one line; to unset the setting, delete the file");
    }

    private SecretFile ParseJson(string text)
    {
        try
        {
            using var content = new MemoryStream(Encoding.UTF8.GetBytes(text));
            var provider = new JsonLeaves();
            provider.Load(content);
            var settings = provider.Leaves.Select(static leaf => KeyValuePair.Create(ToConfigurationKey(leaf.Key), leaf.Value)).ToList();
            var parsed = this with { Settings = settings };
            return parsed with { PossibleKeys = IsNamedAfterClients ? [Name, .. parsed.ListKeys()] : [.. parsed.ListKeys()] };
        }
        catch (JsonException malformed)
        {
            return Reject($"is not valid JSON, see line {malformed.LineNumber + 1}");
        }
        catch (FormatException)
        {
            return Reject("must contain one JSON object, without duplicate names");
        }
    }

    // The last part is a name or an index. A suffix after an index would make a copy of a file another item of its list.
    [GeneratedRegex(@":([A-Za-z]+|[0-9]+)\z")]
    private static partial Regex SettingKey();

    /// <summary>Exposes what .NET's JSON provider has parsed. Enumerating it through a configuration takes quadratic time.</summary>
    private sealed class JsonLeaves() : Microsoft.Extensions.Configuration.Json.JsonStreamConfigurationProvider(new())
    {
        internal IDictionary<string, string?> Leaves => Data;
    }
}
