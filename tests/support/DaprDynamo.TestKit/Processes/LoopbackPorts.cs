using System.Globalization;
using System.Net;
using System.Net.Sockets;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.TestKit.Processes;

/// <summary>
/// Reserves loopback ports for this process, so that no other test takes a port before its server binds it, or while that server restarts.
/// The ports lie below the ephemeral range, so outgoing connections do not take them either. Thread-safe.
/// </summary>
/// <remarks>
/// A process owns a block of ports while it holds a UDP socket on the block's first port. Every system allows only one such socket, and
/// closes it when the process ends, even in a crash.
/// </remarks>
public static class LoopbackPorts
{
    private const int MinPort = 10_240;
    private const int DefaultMinEphemeralPort = 32_768;
    private const int BlockSize = 100;

    private static readonly Lock Lock = new();

    // The references keep the garbage collector from closing the sockets.
    private static readonly List<Socket> Reservations = [];

    // The unused ports of the latest block.
    private static int _next;
    private static int _end;

    /// <summary>
    /// Returns the first of <paramref name="count"/> consecutive free ports. No other call in any process returns them, or their default
    /// peer ports, until this process ends.
    /// </summary>
    public static int FindFreeRange(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(count, BlockSize);
        lock (Lock)
        {
            while (true)
            {
                if (_next + count > _end)
                {
                    ReserveNextBlock();
                }

                // Other programs ignore reservations, and so do the orphans of a crashed test run.
                var first = _next;
                _next += count;
                if (Enumerable.Range(first, count).All(port => IsFree(port) && IsFree(port + NodeDefaults.PeerPortDistance)))
                {
                    return first;
                }
            }
        }
    }

    /// <summary>Reserves the block that contains a port, until the returned socket is disposed.</summary>
    /// <returns>Null if the block is already reserved.</returns>
    public static Socket? TryReserveBlock(int port) => TryBind(SocketType.Dgram, port - ((port - MinPort) % BlockSize));

    private static void ReserveNextBlock()
    {
        // Stretches of blocks alternate with stretches that stay unused, because they hold the blocks' default peer ports.
        var blocks = Enumerable.Range(0, (MinEphemeralPort() - NodeDefaults.PeerPortDistance - MinPort) / BlockSize)
            .Where(index => index * BlockSize / NodeDefaults.PeerPortDistance % 2 == 0)
            .Select(index => MinPort + (index * BlockSize));
        foreach (var block in blocks.Shuffle())
        {
            if (TryReserveBlock(block) is { } reservation)
            {
                Reservations.Add(reservation);
                (_next, _end) = (block + 1, block + BlockSize);
                return;
            }
        }

        throw new InvalidOperationException("Running test processes have reserved all loopback ports.");
    }

    private static bool IsFree(int port)
    {
        using var socket = TryBind(SocketType.Stream, port);
        return socket is not null;
    }

    private static Socket? TryBind(SocketType type, int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, type, type == SocketType.Dgram ? ProtocolType.Udp : ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }

    private static int MinEphemeralPort()
    {
        const string path = "/proc/sys/net/ipv4/ip_local_port_range";
        if (!File.Exists(path))
        {
            return DefaultMinEphemeralPort;
        }

        // Below a range that starts very low, there would be too few blocks for a test run.
        var first = File.ReadAllText(path).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)[0];
        var port = int.Parse(first, CultureInfo.InvariantCulture);
        return port > MinPort + 10_000 ? port : DefaultMinEphemeralPort;
    }
}
