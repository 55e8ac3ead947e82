using System.Globalization;

namespace DaprDynamo.StateStore.Configuration;

/// <summary>The entries of a component file. Only the settings must be the same for all sidecars that use its name.</summary>
/// <param name="InitWait">How long Init may wait for a node.</param>
/// <param name="PacksWorkflows">Null if the file is not for workflows, and chooses no layout.</param>
internal sealed record ComponentEntries(ClusterSettings Settings, TimeSpan InitWait, bool IsActorStore, bool? PacksWorkflows)
{
    /// <summary>Whether the sidecar encrypts the values of the state API.</summary>
    internal bool IsEncrypted { get; init; }
}

/// <summary>The cluster that a component file names. Two files with equal settings can share one client.</summary>
/// <param name="Nodes">The nodes' URLs, normalized, sorted and separated by commas.</param>
/// <param name="ApiToken">The token for the key API; null to send none.</param>
/// <param name="OutboxKeyPrefix">The prefix under which the outbox's markers are stored; empty for none.</param>
internal sealed record ClusterSettings(string Nodes, string? ApiToken, string OutboxKeyPrefix = "")
{
    internal const string OutboxKeyPrefixName = "outboxKeyPrefix";
    internal const string EncryptionKeyName = "primaryEncryptionKey";
    internal const string PackedLayout = "packed";
    internal const string UnpackedLayout = "unpacked";
    private const string LayoutName = "workflowLayout";
    private const string NodesName = "nodes";
    private const string ApiTokenName = "apiToken";
    private const string InitWaitName = "initWaitSeconds";
    private const string ActorStoreName = "actorStateStore";
    private const int MaxInitWaitSeconds = 3600;

    private static readonly string[] DaprSpellingsOfTrue = ["true", "t", "yes", "y", "on", "1"];

    // The sidecar applies these entries itself, but passes them to the component too.
    private static readonly string[] SidecarNames =
    [
        "keyPrefix", EncryptionKeyName, "secondaryEncryptionKey", ActorStoreName,
        "outboxPublishPubsub", "outboxPublishTopic", "outboxPubsub", "outboxDiscardWhenMissingState",
    ];

    // Dapr's own components ignore the case of metadata names.
    private static readonly StringComparer NameComparer = StringComparer.OrdinalIgnoreCase;

    internal string[] Urls => Nodes.Split(',');

    /// <summary>Parses the <c>spec.metadata</c> entries of a component file.</summary>
    /// <exception cref="FormatException">An entry is unknown, invalid or missing. The message never contains the token.</exception>
    internal static ComponentEntries Parse(IEnumerable<KeyValuePair<string, string>> metadata)
    {
        var entries = new Dictionary<string, string>(NameComparer);
        foreach (var (name, value) in metadata)
        {
            ThrowIfUnknown(name);
            var isNew = entries.TryAdd(name, value.Trim());
            if (!isNew)
            {
                throw new FormatException($"The metadata entry '{name}' is set twice.");
            }
        }

        var nodes = ParseNodes(entries.GetValueOrDefault(NodesName, ""));
        var token = ParseToken(entries.GetValueOrDefault(ApiTokenName, ""));
        var outboxKeyPrefix = entries.GetValueOrDefault(OutboxKeyPrefixName, "");
        var isActorStore = DaprSpellingsOfTrue.Contains(entries.GetValueOrDefault(ActorStoreName, ""), NameComparer);
        var initWait = ParseInitWait(entries.GetValueOrDefault(InitWaitName, "0"));
        var layout = entries.GetValueOrDefault(LayoutName) ?? (isActorStore ? UnpackedLayout : null);
        return new(new(nodes, token, outboxKeyPrefix), initWait, isActorStore, layout is null ? null : IsPacked(layout))
        {
            IsEncrypted = entries.GetValueOrDefault(EncryptionKeyName, "").Length > 0,
        };
    }

    /// <summary>Returns the nodes only, so that the token cannot end up in a log.</summary>
    public override string ToString() => Nodes;

    private static void ThrowIfUnknown(string name)
    {
        if (!SidecarNames.Concat([NodesName, ApiTokenName, InitWaitName, OutboxKeyPrefixName, LayoutName]).Contains(name, NameComparer))
        {
            throw new FormatException(
                $"The metadata entry '{name}' is unknown. "
                + $"This component takes '{NodesName}', '{ApiTokenName}', '{InitWaitName}', '{OutboxKeyPrefixName}' and '{LayoutName}'.");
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

    private static TimeSpan ParseInitWait(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && seconds <= MaxInitWaitSeconds
            ? TimeSpan.FromSeconds(seconds)
            : throw new FormatException($"'{InitWaitName}' must be a whole number from 0 to {MaxInitWaitSeconds}.");

    private static bool IsPacked(string layout) => layout switch
    {
        _ when NameComparer.Equals(layout, PackedLayout) => true,
        _ when NameComparer.Equals(layout, UnpackedLayout) => false,
        _ => throw new FormatException($"'{LayoutName}' must be '{PackedLayout}' or '{UnpackedLayout}'."),
    };

    private static string? ParseToken(string text)
    {
        if (text.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            throw new FormatException($"'{ApiTokenName}' contains a control character or a character that is not ASCII.");
        }

        return text.Length == 0 ? null : text;
    }
}
