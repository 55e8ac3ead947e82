namespace DaprDynamo.StateStore.Configuration;

/// <summary>The cluster that a component file names. Two files with equal settings can share one client.</summary>
/// <param name="Nodes">The nodes' URLs, normalized, sorted and separated by commas.</param>
/// <param name="ApiToken">The token for the key API; null to send none.</param>
internal sealed record ClusterSettings(string Nodes, string? ApiToken)
{
    private const string NodesName = "nodes";
    private const string ApiTokenName = "apiToken";
    private const string ActorStateStoreName = "actorStateStore";
    private const string OutboxPrefix = "outbox";

    // The sidecar applies these entries itself, but passes them to the component too.
    private static readonly string[] SidecarNames = ["keyPrefix", "primaryEncryptionKey", "secondaryEncryptionKey", ActorStateStoreName];

    // The values that the sidecar reads as true.
    private static readonly string[] TrueValues = ["true", "t", "yes", "y", "on", "1"];

    // Dapr's own components ignore the case of metadata names.
    private static readonly StringComparer NameComparer = StringComparer.OrdinalIgnoreCase;

    /// <summary>Parses the <c>spec.metadata</c> entries of a component file.</summary>
    /// <exception cref="FormatException">An entry is unknown, invalid or missing. The message never contains the token.</exception>
    internal static ClusterSettings Parse(IEnumerable<KeyValuePair<string, string>> metadata)
    {
        var entries = new Dictionary<string, string>(NameComparer);
        foreach (var (name, value) in metadata)
        {
            ThrowIfUnsupported(name, value.Trim());
            var isNew = entries.TryAdd(name, value.Trim());
            if (!isNew)
            {
                throw new FormatException($"The metadata entry '{name}' is set twice.");
            }
        }

        return new(ParseNodes(entries.GetValueOrDefault(NodesName, "")), ParseToken(entries.GetValueOrDefault(ApiTokenName, "")));
    }

    /// <summary>Returns the nodes only, so that the token cannot end up in a log.</summary>
    public override string ToString() => Nodes;

    private static void ThrowIfUnsupported(string name, string value)
    {
        var isForActors = NameComparer.Equals(name, ActorStateStoreName) && TrueValues.Contains(value, NameComparer);
        if (isForActors || name.StartsWith(OutboxPrefix, StringComparison.OrdinalIgnoreCase))
        {
            throw new FormatException(
                $"The metadata entry '{name}' needs transactions, which DaprDynamo does not have. "
                + "Use another state store for actors, workflows and the outbox.");
        }

        if (!SidecarNames.Append(NodesName).Append(ApiTokenName).Contains(name, NameComparer))
        {
            throw new FormatException($"The metadata entry '{name}' is unknown. This component takes '{NodesName}' and '{ApiTokenName}'.");
        }
    }

    private static string ParseNodes(string text)
    {
        // These characters suggest that the text contains a secret, so no part of it is quoted. A secret can also contain a comma.
        if (text.Any(static character => character is '@' or '?' or '#' or '='))
        {
            throw new FormatException(
                $"'{NodesName}' is a list of URLs, not a connection string, and a URL cannot have a user name, a query or a fragment. "
                + $"Set the token in '{ApiTokenName}'.");
        }

        var nodes = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return nodes.Length > 0
            ? string.Join(',', nodes.Select(ParseNode).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
            : throw new FormatException($"Set the metadata entry '{NodesName}' to one or more URLs, such as http://127.0.0.1:5081.");
    }

    private static string ParseNode(string text) =>
        !text.Any(char.IsWhiteSpace) && Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? url.AbsoluteUri.TrimEnd('/')
            : throw new FormatException($"'{text}' in '{NodesName}' is not an http or https URL. Separate several URLs with commas.");

    private static string? ParseToken(string text)
    {
        if (text.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            throw new FormatException($"'{ApiTokenName}' contains a control character or a character that is not ASCII.");
        }

        return text.Length == 0 ? null : text;
    }
}
