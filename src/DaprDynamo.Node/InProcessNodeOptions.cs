using System.Globalization;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Node;

/// <summary>Describes an <see cref="InProcessNode"/>. By default, it is a cluster of its own, in memory, on a free loopback port.</summary>
public sealed record InProcessNodeOptions
{
    /// <summary>The node's ID; null for the default.</summary>
    public string? NodeId { get; init; }

    /// <summary>
    /// The address for clients, or several with semicolons between them. Port 0 suits only a single node, because the others must know the
    /// first address as a seed.
    /// </summary>
    public string Address { get; init; } = "http://127.0.0.1:0";

    /// <summary>Where the node stores its data.</summary>
    public StorageKind Storage { get; init; } = StorageKind.Memory;

    /// <inheritdoc cref="NodeOptions.DataDirectory"/>
    public string? DataDirectory { get; init; }

    /// <inheritdoc cref="NodeOptions.Seeds"/>
    public IReadOnlyList<string> Seeds { get; init; } = [];

    /// <summary>Further settings, such as <c>Dynamo:Zone</c>. They override the properties above, and a null value removes one.</summary>
    public IReadOnlyDictionary<string, string?> Settings { get; init; } = new Dictionary<string, string?>();

    /// <summary>
    /// Whether the process belongs to another application. The node then reads no settings files or environment variables, has no API
    /// reference, and keeps its telemetry from that application's listeners.
    /// </summary>
    public bool IsIsolated { get; init; }

    /// <summary>Receives the log lines of an isolated node; null to discard them.</summary>
    public Action<string>? IsolatedLog { get; init; }

    /// <summary>Configures logging and telemetry.</summary>
    public Action<ServiceDefaultsOptions>? ConfigureDefaults { get; init; }

    /// <summary>Adds or replaces services, after all others are registered.</summary>
    public Action<IServiceCollection>? ConfigureServices { get; init; }

    /// <summary>Returns the configuration key of a property of <see cref="NodeOptions"/>.</summary>
    public static string KeyOf(string setting) => $"{NodeOptions.Section}:{setting}";

    internal Dictionary<string, string?> ToConfiguration()
    {
        var all = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase)
        {
            [WebHostDefaults.ServerUrlsKey] = Address,
            [KeyOf(nameof(NodeOptions.NodeId))] = NodeId,
            [KeyOf(nameof(NodeOptions.Storage))] = Storage.ToString(),
            [KeyOf(nameof(NodeOptions.DataDirectory))] = DataDirectory,

            // A port that the operating system picks cannot be in use already. Nodes ask each other for it.
            [KeyOf(nameof(NodeOptions.PeerPort))] = "0",
        };
        foreach (var (index, seed) in Seeds.Index())
        {
            all[KeyOf(string.Create(CultureInfo.InvariantCulture, $"{nameof(NodeOptions.Seeds)}:{index}"))] = seed;
        }

        foreach (var (name, value) in Settings)
        {
            all[name] = value;
        }

        return all.Where(static setting => setting.Value is not null).ToDictionary();
    }
}
