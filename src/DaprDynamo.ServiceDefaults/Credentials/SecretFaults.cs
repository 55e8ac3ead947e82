using Microsoft.Extensions.Configuration;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>The faults found in one load of a host's secrets. No message quotes a secret.</summary>
/// <param name="Messages">One message for each skipped file, conflict or blank token.</param>
/// <param name="HasSkippedClients">Whether a skipped file may hold named clients.</param>
/// <param name="EmptyFolder">The secrets folder if it has no secret file; otherwise null.</param>
internal sealed record SecretFaults(IReadOnlyList<string> Messages, bool HasSkippedClients, string? EmptyFolder)
{
    internal static SecretFaults None { get; } = new([], HasSkippedClients: false, EmptyFolder: null);

    /// <summary>Finds the settings that turn authentication off by being empty, as a template does if its variable is not set.</summary>
    /// <param name="source">Where the settings come from, as the subject of a message.</param>
    internal static IEnumerable<string> FindBlankTokens(string source, IEnumerable<KeyValuePair<string, string?>> settings) => settings
        .Where(static setting => string.IsNullOrEmpty(setting.Value) && GuardsRoutes(setting.Key))
        .Select(setting => $"{source} sets '{setting.Key}' to an empty value; give it a value, or remove it");

    private static bool GuardsRoutes(string key) => key.ToUpperInvariant().Split(ConfigurationPath.KeyDelimiter) switch
    {
        [_, var name] => name.EndsWith("TOKEN", StringComparison.Ordinal),
        [_, "OIDC", "AUTHORITY"] or [_, "CLIENTS", _, "TOKENS", _] => true,
        _ => false,
    };
}
