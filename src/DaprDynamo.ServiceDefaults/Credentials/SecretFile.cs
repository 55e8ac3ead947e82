using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>
/// One of the <see cref="SecretFiles"/>. A JSON file holds several settings, and any other file holds the one setting that it is named
/// after, such as <c>Dynamo__ApiToken</c>.
/// </summary>
internal sealed partial record SecretFile(string Path)
{
    // A wrong path must not make the host read a large file once a second.
    private const int MaxSizeBytes = 4 * 1024 * 1024;

    internal IReadOnlyList<KeyValuePair<string, string?>> Settings { get; init; } = [];

    /// <summary>Why the file is invalid; null if it is valid. It never quotes a value.</summary>
    internal string? Error { get; init; }

    /// <summary>Whether the file may hold more than named clients, so that a host must not start without it.</summary>
    internal bool MayHoldHostSettings { get; init; } = true;

    /// <summary>The names that may be those of clients, which are found even if the file is invalid.</summary>
    internal IReadOnlyList<string> PossibleClientNames { get; init; } = [];

    internal static SecretFile Read(string path, bool isJson)
    {
        var name = ToConfigurationKey(System.IO.Path.GetFileName(path));
        var file = new SecretFile(path)
        {
            MayHoldHostSettings = isJson || HostSettingName().IsMatch(name),
            PossibleClientNames = FindClientNames(name),
        };
        try
        {
            using var content = File.OpenRead(path);
            if (!content.CanSeek || content.Length > MaxSizeBytes)
            {
                return file.Reject("must be a regular file of at most 4 MiB");
            }

            using var reader = new StreamReader(content);
            var text = reader.ReadToEnd();
            return isJson
                ? (file with { MayHoldHostSettings = !HoldsOnlyClients(text), PossibleClientNames = FindClientNames(text) }).ParseJson(text)
                : file.ParseValue(name, text);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return file.Reject($"cannot be read: {failure.Message.TrimEnd('.')}");
        }
    }

    internal SecretFile Reject(string reason) => this with { Settings = [], Error = $"'{Path}' {reason}" };

    private static string ToConfigurationKey(string name) => name.Replace("__", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal);

    /// <summary>Judges by the text, which may not be valid JSON. In doubt, the file holds more.</summary>
    private static bool HoldsOnlyClients(string json) => ClientProperty().IsMatch(json) && !HostProperty().IsMatch(json);

    private static List<string> FindClientNames(string text) =>
        [.. SectionName().Matches(ToConfigurationKey(text)).Select(static match => match.Groups["name"].Value)];

    private SecretFile ParseValue(string key, string text)
    {
        if (!SettingKey().IsMatch(key))
        {
            return Reject("must end in .json, or be named after a setting, such as Dynamo__ApiToken");
        }

        // An empty file is more likely a failed command than a wish to turn authentication off.
        var value = text.TrimEnd('\r', '\n');
        return value.Length > 0 && !value.AsSpan().ContainsAny('\r', '\n')
            ? this with { Settings = [new(key, value)] }
            : Reject("must contain exactly one line; to unset the setting, delete the file");
    }

    private SecretFile ParseJson(string text)
    {
        try
        {
            using var content = new MemoryStream(Encoding.UTF8.GetBytes(text));
            var provider = new JsonLeaves();
            provider.Load(content);
            return this with
            {
                Settings = [.. provider.Leaves.Select(static leaf => KeyValuePair.Create(ToConfigurationKey(leaf.Key), leaf.Value))],
            };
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

    // A file such as "api-token" was meant to set something, although its name is wrong.
    [GeneratedRegex("^(?!Dynamo:Clients:)(Dynamo|Portal|.*token)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex HostSettingName();

    [GeneratedRegex("""(\b|_)(Clients?|Tokens)(\b|_)""", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex ClientProperty();

    [GeneratedRegex("""Clients:(?<name>[\w.-]+)|["'](?<name>[\w.-]+)["']\s*:?\s*\{""", RegexOptions.IgnoreCase)]
    private static partial Regex SectionName();

    // One of the node's tokens, however it is quoted; the portal's section; or a value that is not one of a client's lists.
    [GeneratedRegex(
        """(Api|Cluster|Metrics|Consul)Token|"Portal["_:]|"(?!(Clients|Tokens?|Read|Write)"|Dynamo(:|__)Clients)[\w:]+"\s*:\s*[^\s{]""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex HostProperty();

    /// <summary>Exposes what .NET's JSON provider has parsed. Enumerating it through a configuration takes quadratic time.</summary>
    private sealed class JsonLeaves() : Microsoft.Extensions.Configuration.Json.JsonStreamConfigurationProvider(new())
    {
        internal IDictionary<string, string?> Leaves => Data;
    }
}
