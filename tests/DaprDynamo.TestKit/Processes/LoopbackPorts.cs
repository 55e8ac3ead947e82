using System.Globalization;
using System.Net;
using System.Net.Sockets;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.TestKit.Processes;

/// <summary>
/// Finds free loopback ports below the ephemeral range, so that no outgoing connection takes the port of a node while it restarts.
/// </summary>
public static class LoopbackPorts
{
    private const int MinPort = 10_240;
    private const int DefaultMinEphemeralPort = 32_768;
    private const int Tries = 200;

    /// <summary>
    /// Returns the first of <paramref name="count"/> consecutive free ports. They are not reserved, so the caller must retry if another
    /// process binds one first.
    /// </summary>
    public static int FindFreeRange(int count)
    {
        // Leave room for the default peer ports, also those of a node that the portal places above the range.
        var limit = MinEphemeralPort() - count - (2 * NodeDefaults.PeerPortDistance);
        for (var tries = 0; tries < Tries; tries++)
        {
            var first = Random.Shared.Next(MinPort, limit);
            if (Enumerable.Range(first, count).All(IsFree))
            {
                return first;
            }
        }

        throw new InvalidOperationException($"Found no {count} free loopback ports in a row in {Tries} tries.");
    }

    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static int MinEphemeralPort()
    {
        const string path = "/proc/sys/net/ipv4/ip_local_port_range";
        if (!File.Exists(path))
        {
            return DefaultMinEphemeralPort;
        }

        var first = File.ReadAllText(path).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)[0];
        var port = int.Parse(first, CultureInfo.InvariantCulture);
        return port > MinPort + 3_000 ? port : DefaultMinEphemeralPort;
    }
}
