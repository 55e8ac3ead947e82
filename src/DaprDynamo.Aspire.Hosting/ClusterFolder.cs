using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Aspire.Hosting;

namespace DaprDynamo.Aspire.Hosting;

/// <summary>What keeps a cluster's data between runs: a folder for each node and one for the portal, and the ports that the nodes had.</summary>
/// <param name="path">The folder of them all.</param>
internal sealed class ClusterFolder(string path)
{
    private const string PortalName = "portal";

    // Below the ports that systems take for outgoing connections, which would come in the way at a later start.
    private const int MinPort = 20_000;
    private const int MaxPort = 32_000;
    private const int MaxTries = 100;

    /// <summary>Where the folder is.</summary>
    internal string Path { get; } = path;

    /// <summary>Where the portal keeps its own.</summary>
    internal string OfPortal => System.IO.Path.Combine(Path, PortalName);

    /// <summary>Where a node keeps its data.</summary>
    internal string Of(string nodeId) => System.IO.Path.Combine(Path, nodeId);

    /// <summary>Checks that nobody is left out who holds data: the others would miss it.</summary>
    /// <exception cref="DistributedApplicationException">The folder holds data of nodes that are not to be started.</exception>
    internal void RequireOnly(IEnumerable<string> nodeIds)
    {
        if (!Directory.Exists(Path))
        {
            return;
        }

        var missing = Directory.EnumerateDirectories(Path).Select(System.IO.Path.GetFileName).Except([.. nodeIds, PortalName]).Order(StringComparer.Ordinal).ToList();
        if (missing.Count > 0)
        {
            throw new DistributedApplicationException(
                $"The folder {Path} contains data of nodes that the app host does not start: {string.Join(", ", missing)}. "
                + "Increase the count in WithNodes to start them. To shrink the cluster, make those nodes leave in the portal, "
                + "then delete their folders. To start with an empty cluster, delete the whole folder.");
        }
    }

    /// <summary>
    /// The port of a node: the one it had before, if that is free. Nodes look for each other where they were, and would not find each other if
    /// all had moved.
    /// </summary>
    /// <exception cref="DistributedApplicationException">No port is free.</exception>
    internal int PortOf(string nodeId)
    {
        var file = System.IO.Path.Combine(Path, $"{nodeId}.port");
        if (File.Exists(file) && int.TryParse(File.ReadAllText(file), NumberStyles.None, CultureInfo.InvariantCulture, out var earlier) && IsFree(earlier))
        {
            return earlier;
        }

        var port = Enumerable.Range(0, MaxTries).Select(static _ => Random.Shared.Next(MinPort, MaxPort)).Cast<int?>().FirstOrDefault(static port => IsFree(port!.Value))
            ?? throw new DistributedApplicationException($"Found no free port from {MinPort} to {MaxPort} for {nodeId}.");
        Directory.CreateDirectory(Path);
        File.WriteAllText(file, port.ToString(CultureInfo.InvariantCulture));
        return port;
    }

    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (Exception failure) when (failure is SocketException or ArgumentOutOfRangeException)
        {
            return false;
        }
    }
}
