using System.Text.RegularExpressions;

namespace DaprDynamo.Node.Diagnostics;

/// <summary>
/// Removes secrets from messages before they leave the node. The portal shows these messages to viewers, who may not read the node's log.
/// </summary>
/// <param name="configuration">The node's configuration. Every value whose key names a secret is removed from messages.</param>
internal sealed partial class SecretRedactor(IConfiguration configuration)
{
    /// <summary>The text that replaces a secret.</summary>
    internal const string Placeholder = "(hidden)";

    private const int MaxMessageLength = 500;

    // The secrets, longest first, so that one that contains another is removed whole.
    private readonly string[] _secrets =
    [
        .. configuration.AsEnumerable()
            .Where(setting => SecretKey().IsMatch(setting.Key) && !string.IsNullOrWhiteSpace(setting.Value))
            .Select(setting => setting.Value!.Trim())
            .OrderByDescending(secret => secret.Length),
    ];

    /// <summary>Removes the configured secrets and the credentials and queries of URLs from a message, and truncates it.</summary>
    internal string Redact(string message)
    {
        var withoutSecrets = _secrets.Aggregate(message, (text, secret) => text.Replace(secret, Placeholder, StringComparison.Ordinal));
        var redacted = UrlQuery().Replace(UrlCredentials().Replace(withoutSecrets, $"://{Placeholder}@"), $"$1?{Placeholder}");
        return redacted.Length <= MaxMessageLength ? redacted : redacted[..(MaxMessageLength - 1)] + "…";
    }

    [GeneratedRegex("(token|key|password|secret)$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SecretKey();

    [GeneratedRegex(@"://\S*@")]
    private static partial Regex UrlCredentials();

    [GeneratedRegex(@"(://[^\s?]*)\?\S+")]
    private static partial Regex UrlQuery();
}
