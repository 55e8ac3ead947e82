using System.Security.Cryptography;
using DaprDynamo.Node;
using DaprDynamo.Node.Configuration;

namespace DaprDynamo.Testing.Hosting;

/// <summary>Combines a test's node settings with the defaults for tests.</summary>
internal static class NodeSettings
{
    private const string OneMinuteMs = "60000";
    private const string SectionPrefix = $"{NodeOptions.Section}:";

    // These would replace what the cluster itself provides, or reach outside the process.
    private static readonly string[] Reserved =
    [
        nameof(NodeOptions.NodeId), nameof(NodeOptions.Storage), nameof(NodeOptions.DataDirectory), nameof(NodeOptions.Transport),
        nameof(NodeOptions.Discovery), nameof(NodeOptions.Seeds), nameof(NodeOptions.CreateCluster), nameof(NodeOptions.Replaces),
        nameof(NodeOptions.AdvertisedAddress), nameof(NodeOptions.PeerPort), nameof(NodeOptions.LeaveOnShutdown),
        nameof(NodeOptions.HoldUpgrade), nameof(NodeOptions.SecretStore), nameof(NodeOptions.SecretsPath),
    ];

    /// <param name="settings">The test's settings, without the section's name.</param>
    /// <exception cref="ArgumentException">A setting has the section's name, or cannot be changed in a test cluster.</exception>
    internal static Dictionary<string, string?> Combine(IDictionary<string, string?> settings)
    {
        var all = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase)
        {
            // A node must reject a peer of a parallel test that still knows an earlier owner of its port.
            [nameof(NodeOptions.ClusterName)] = $"test-{Guid.NewGuid():N}",

            // A test sets only the tokens that its application uses, and the nodes hold nothing but its data.
            [nameof(NodeOptions.AllowAnonymous)] = "true",

            // The work of a start grows with the partitions, and a few nodes need only a few.
            [nameof(NodeOptions.Partitions)] = "32",

            // Heartbeats confirm the time after a jump, and show that a peer has started or stopped.
            [nameof(NodeOptions.HeartbeatIntervalMs)] = "100",

            // A busy machine or a breakpoint must not look like a failed node. A stopped node is noticed because it rejects connections.
            [nameof(NodeOptions.HeartbeatTimeoutMs)] = OneMinuteMs,
            [nameof(NodeOptions.MinHedgeDelayMs)] = OneMinuteMs,
            [nameof(NodeOptions.MaxHedgeDelayMs)] = OneMinuteMs,
        };
        foreach (var (name, value) in settings)
        {
            if (name.StartsWith(SectionPrefix, StringComparison.OrdinalIgnoreCase))
            {
                throw new ArgumentException($"Remove the prefix '{SectionPrefix}' from the setting '{name}'.", nameof(settings));
            }

            if (Reserved.Contains(name.Split(':')[0], StringComparer.OrdinalIgnoreCase))
            {
                throw new ArgumentException($"The setting '{name}' cannot be changed in a test cluster.", nameof(settings));
            }

            all[name] = value;
        }

        // A named client makes the key API require a token, so the cluster's own clients need one with all rights.
        if (all.Any(IsOfNamedClient) && string.IsNullOrEmpty(all.GetValueOrDefault(nameof(NodeOptions.ApiToken))))
        {
            all[nameof(NodeOptions.ApiToken)] = RandomNumberGenerator.GetHexString(32);
        }

        return all.ToDictionary(
            static setting => InProcessNodeOptions.KeyOf(setting.Key), static setting => setting.Value, StringComparer.OrdinalIgnoreCase);
    }

    /// <param name="combined">The result of <see cref="Combine"/>.</param>
    internal static string? ApiTokenOf(IReadOnlyDictionary<string, string?> combined) =>
        combined.GetValueOrDefault(InProcessNodeOptions.KeyOf(nameof(NodeOptions.ApiToken)));

    private static bool IsOfNamedClient(KeyValuePair<string, string?> setting) =>
        setting.Value is not null && setting.Key.StartsWith($"{nameof(NodeOptions.Clients)}:", StringComparison.OrdinalIgnoreCase);
}
