using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Startup;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// Through Dapr a node's id is its app id: peers call it by nothing else. What Dapr tells its applications is taken where the
/// settings are silent, and where they say otherwise the node does not start.
/// </summary>
internal static class DaprIdentity
{
    private const string NodeIdKey = $"{NodeOptions.Section}:{nameof(NodeOptions.NodeId)}";
    private static readonly string[] AppIdVariables = ["APP_ID", "DAPR_APP_ID"];

    /// <summary>Whether the node reaches its peers through Dapr, as its settings say before they are checked.</summary>
    internal static bool IsNeeded(IConfiguration configuration) =>
        string.Equals(configuration[$"{NodeOptions.Section}:{nameof(NodeOptions.Transport)}"], nameof(TransportKind.Dapr), StringComparison.OrdinalIgnoreCase);

    /// <summary>Fills in the node's id and the port that its sidecar calls.</summary>
    /// <exception cref="StartupFailureException">The sidecar's app id and the node's id differ.</exception>
    internal static void TakeOver(IConfigurationManager configuration)
    {
        if (!IsNeeded(configuration))
        {
            return;
        }

        var told = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var variable in AppIdVariables)
        {
            if (configuration[variable] is not { Length: > 0 } appId)
            {
                continue;
            }

            var nodeId = told.GetValueOrDefault(NodeIdKey) ?? configuration[NodeIdKey];
            if (nodeId is { Length: > 0 } && nodeId != appId)
            {
                throw new StartupFailureException(
                    $"The node's ID is '{nodeId}', but {variable} is '{appId}'. With Dapr, the node ID must equal the app ID. "
                    + $"Set {NodeIdKey} to the app ID, or remove that setting.",
                    StartupFailure.ExitCodeBadOptions);
            }

            told[NodeIdKey] = appId;
        }

        if (configuration[PeerEndpoint.PeerPortKey] is not { Length: > 0 } && configuration["APP_PORT"] is { Length: > 0 } port)
        {
            told[PeerEndpoint.PeerPortKey] = port;
        }

        configuration.AddInMemoryCollection(told);
    }
}
