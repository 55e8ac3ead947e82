using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using DaprDynamo.Node.Configuration;

namespace DaprDynamo.Node.Diagnostics;

/// <summary>
/// Lists a node's settings without their secrets. A text setting is hidden unless it is named here, so that a setting that is added later
/// cannot leak.
/// </summary>
internal static partial class EffectiveSettings
{
    private static readonly string[] PlainTextSettings =
    [
        nameof(NodeOptions.NodeId), nameof(NodeOptions.ClusterName), nameof(NodeOptions.Zone), nameof(NodeOptions.Replaces),
        nameof(NodeOptions.DataDirectory), nameof(NodeOptions.SecretsPath),
    ];

    private static readonly string[] AddressSettings =
        [nameof(NodeOptions.Seeds), nameof(NodeOptions.ConsulAddress), nameof(NodeOptions.AdvertisedAddress)];

    /// <summary>Returns the value of every setting by its configuration key. A setting without a value has an empty one.</summary>
    internal static Dictionary<string, string> Of(NodeOptions options) =>
        typeof(NodeOptions).GetProperties(BindingFlags.Public | BindingFlags.Instance).ToDictionary(
            property => $"{NodeOptions.Section}:{property.Name}",
            property => Format(property.Name, property.GetValue(options)),
            StringComparer.Ordinal);

    private static string Format(string name, object? value) => value switch
    {
        null or "" or IReadOnlyList<string> { Count: 0 } or IReadOnlyDictionary<string, ClientOptions> { Count: 0 } => "",
        bool isOn => isOn ? "true" : "false",
        int or long or Enum => Convert.ToString(value, CultureInfo.InvariantCulture)!,
        string text when PlainTextSettings.Contains(name) => text,
        string address when AddressSettings.Contains(name) => FormatAddress(address),
        IEnumerable<string> addresses when AddressSettings.Contains(name) => string.Join(", ", addresses.Select(FormatAddress)),
        _ => SecretRedactor.Placeholder,
    };

    /// <summary>Returns an address if it is only a host and a port. A user name, path or query could contain a credential.</summary>
    private static string FormatAddress(string address) => BareAddress().IsMatch(address) ? address : SecretRedactor.Placeholder;

    // Matches a host with an optional node ID, scheme and port, such as "node-1=http://10.0.0.1:5081/".
    [GeneratedRegex(@"^([\w-]+=)?([a-zA-Z+]+://)?([\w.-]+|\[[0-9a-fA-F:.]+\])(:\d+)?/?\z")]
    private static partial Regex BareAddress();
}
