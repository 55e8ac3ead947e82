using System.Text.RegularExpressions;

namespace DaprDynamo.Node.Diagnostics;

/// <summary>
/// Removes secrets from messages before they leave the node. The portal shows these messages to viewers, who may not read the node's log.
/// </summary>
/// <param name="configuration">The node's configuration. The values whose keys name a secret are removed from messages.</param>
/// <param name="readCurrentTokens">Returns the tokens that the node accepts now, which may have been loaded after it started.</param>
internal sealed partial class SecretRedactor(IConfiguration configuration, Func<IEnumerable<string>> readCurrentTokens)
{
    /// <summary>The text that replaces a secret.</summary>
    internal const string Placeholder = "(hidden)";

    private const int MaxMessageLength = 500;

    // The configuration includes the whole environment. A shorter value of an unrelated variable, such as SORT_KEY=1, is no secret, and
    // replacing it would garble every message.
    private const int MinUnrelatedSecretLength = 8;

    private readonly string[] _secrets =
    [
        .. configuration.AsEnumerable()
            .Where(setting => SecretKey().IsMatch(setting.Key) && !string.IsNullOrWhiteSpace(setting.Value))
            .Where(setting => OwnSettingKey().IsMatch(setting.Key) || setting.Value!.Trim().Length >= MinUnrelatedSecretLength)
            .Select(setting => setting.Value!.Trim()),
    ];

    /// <summary>Removes the configured secrets, bearer tokens and the credentials and queries of URLs, and truncates the message.</summary>
    internal string Redact(string message)
    {
        // Start with the longest secret, so that one that contains another is removed whole.
        var withoutSecrets = _secrets.Concat(readCurrentTokens()).OrderByDescending(static secret => secret.Length)
            .Aggregate(message, (text, secret) => text.Replace(secret, Placeholder, StringComparison.Ordinal));
        var withoutTokens = BearerToken().Replace(withoutSecrets, Placeholder);
        var redacted = UrlQuery().Replace(UrlCredentials().Replace(withoutTokens, $"://{Placeholder}@"), $"$1?{Placeholder}");
        return redacted.Length <= MaxMessageLength ? redacted : redacted[..(MaxMessageLength - 1)] + "…";
    }

    [GeneratedRegex(@"(token|tokens:\d+|key|password|secret|http_auth)$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SecretKey();

    // Matches the settings that a node reads. Their secrets are removed however short they are.
    [GeneratedRegex("^((Dynamo|Kestrel|Seq):|(APP|CONSUL|DAPR)_)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex OwnSettingKey();

    // Matches the token in an Authorization header, which an exception about a malformed header can quote.
    [GeneratedRegex(@"(?<=\bBearer )[^\s'""]+")]
    private static partial Regex BearerToken();

    [GeneratedRegex(@"://\S*@")]
    private static partial Regex UrlCredentials();

    [GeneratedRegex(@"(://[^\s?]*)\?\S+")]
    private static partial Regex UrlQuery();
}
