using System.Globalization;

namespace DaprDynamo.LocalCluster.Configuration;

/// <summary>The options of the <c>start</c> command.</summary>
internal sealed record LocalClusterOptions
{
    internal const int MaxNodes = 32;

    internal const int DefaultNodeCount = 5;

    internal const int DefaultPort = 5080;

    /// <summary>
    /// The number of nodes to create for a new cluster. If the data folder already holds a cluster, its saved nodes are used.
    /// </summary>
    internal required int NodeCount { get; init; }

    /// <summary>
    /// Whether the user passed <c>--nodes</c>. If so, the number must equal that of the nodes in an existing data folder.
    /// </summary>
    internal required bool IsNodeCountSpecified { get; init; }

    /// <summary>The portal's port. Node number n listens on this port plus n.</summary>
    internal required int Port { get; init; }

    /// <summary>The parent of the nodes' data folders; null to keep all data in memory.</summary>
    internal required string? DataDirectory { get; init; }

    /// <summary>
    /// Whether to run the Dapr state store too. It is off by default, because every sidecar on the machine connects to its socket, and none
    /// can start while a killed process's socket remains.
    /// </summary>
    internal bool RunsStateStore { get; init; }

    /// <summary>The address of the portal and the control API.</summary>
    internal string PortalAddress => AddressOf(0);

    internal static string NodeIdOf(int number) => string.Create(CultureInfo.InvariantCulture, $"node-{number}");

    internal string AddressOf(int number) => string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{Port + number}");

    internal string? FolderOf(int number) => DataDirectory is null ? null : Path.Combine(DataDirectory, NodeIdOf(number));
}
