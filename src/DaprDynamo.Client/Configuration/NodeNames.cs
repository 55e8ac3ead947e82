namespace DaprDynamo.Client.Configuration;

/// <summary>Parses the entries of <see cref="DaprDynamoClientOptions.Nodes"/>, which are URLs or Dapr app IDs.</summary>
internal static class NodeNames
{
    private const int HttpPort = 80;

    // The URL schemes that a node's address may have. "https+http" and "http+https" belong to .NET service discovery, and list the schemes
    // in order of preference.
    private static readonly string[] Schemes = [Uri.UriSchemeHttp, Uri.UriSchemeHttps, "https+http", "http+https"];

    /// <summary>Whether a name is a Dapr app ID.</summary>
    internal static bool IsAppId(string text) =>
        text.Length > 0 && text.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.');

    /// <summary>Returns <c>http://{appId}</c>, the URL that the Dapr SDK translates into a call to that application.</summary>
    internal static Uri AddressOfApp(string appId) => new UriBuilder(Uri.UriSchemeHttp, appId).Uri;

    /// <summary>
    /// Returns whether a member advertises only its app ID, as nodes do that communicate through Dapr. Without a sidecar, that ID would be
    /// resolved as a host name, and could reach an unrelated machine.
    /// </summary>
    /// <param name="nodeId">The member's ID, which is also its app ID.</param>
    /// <param name="advertised">The address in the member list.</param>
    /// <param name="configured">The nodes that the user named. If one of them uses port 80, such an address is a real host.</param>
    internal static bool AdvertisesOnlyAppId(string nodeId, Uri advertised, IEnumerable<NodeAddress> configured) =>
        advertised.Port == HttpPort
        && advertised.Host.Equals(nodeId, StringComparison.OrdinalIgnoreCase)
        && !configured.Any(static node => node.Uri.Port == HttpPort);

    /// <summary>
    /// The namespace of an app ID with its leading dot, such as <c>.store</c> of <c>node-1.store</c>; empty if it has none.
    /// </summary>
    internal static string NamespaceOf(string appId) =>
        appId.IndexOf('.', StringComparison.Ordinal) is >= 0 and var dot ? appId[dot..] : "";

    /// <summary>Converts a URL or an app ID to an address; null if the text is neither.</summary>
    internal static NodeAddress? Parse(string text)
    {
        if (IsAppId(text))
        {
            return new NodeAddress(text, AddressOfApp(text));
        }

        var isUrl = Uri.TryCreate(text, UriKind.Absolute, out var address) && Schemes.Contains(address.Scheme) && address.Host.Length > 0;
        return isUrl ? new NodeAddress(text, address!) : null;
    }
}
