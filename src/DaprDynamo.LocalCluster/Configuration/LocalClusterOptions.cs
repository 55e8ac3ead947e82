using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace DaprDynamo.LocalCluster.Configuration;

/// <summary>The options of the <c>start</c> command.</summary>
internal sealed record LocalClusterOptions
{
    internal const int DefaultNodeCount = 5;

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

    /// <summary>
    /// Returns a host's <c>urls</c> setting: its address, and the same port on <c>::1</c>. Most clients try that one first for
    /// <c>localhost</c>, and Windows takes two seconds to refuse them.
    /// </summary>
    internal string ListenAddressesOf(int number) => HasIPv6Loopback()
        ? string.Create(CultureInfo.InvariantCulture, $"{AddressOf(number)};http://[::1]:{Port + number}")
        : AddressOf(number);

    internal string? FolderOf(int number) => DataDirectory is null ? null : Path.Combine(DataDirectory, NodeIdOf(number));

    // Probe the address, because Socket.OSSupportsIPv6 is true even in a container whose interfaces have IPv6 disabled.
    private static bool HasIPv6Loopback()
    {
        try
        {
            using var probe = new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp);
            probe.Bind(new IPEndPoint(IPAddress.IPv6Loopback, 0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
