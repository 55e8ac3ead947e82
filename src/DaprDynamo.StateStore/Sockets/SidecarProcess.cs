using System.ComponentModel;
using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace DaprDynamo.StateStore.Sockets;

/// <summary>The process at the other end of a connection.</summary>
/// <param name="Id">The process ID.</param>
/// <param name="Name">The program's name, which distinguishes the process from most later ones that reuse its ID.</param>
internal sealed record SidecarProcess(int Id, string Name)
{
    // The level and name of the socket option whose value starts with the peer's process ID: SO_PEERCRED, or LOCAL_PEERPID on macOS.
    private static readonly (int Level, int Name) PeerOption = OperatingSystem.IsLinux() ? (1, 17) : (0, 2);

    /// <summary>Returns the process that opened a connection to a Unix socket.</summary>
    /// <returns>Null if the process is not visible, for example because it runs in another container.</returns>
    internal static SidecarProcess? Of(Socket connection)
    {
        Span<int> credentials = stackalloc int[3];
        try
        {
            connection.GetRawSocketOption(PeerOption.Level, PeerOption.Name, MemoryMarshal.AsBytes(credentials));
        }
        catch (SocketException)
        {
            return null;
        }

        return credentials[0] > 0 ? Find(credentials[0]) : null;
    }

    /// <summary>Returns whether the process still exists.</summary>
    internal bool IsRunning() => Find(Id) == this;

    private static SidecarProcess? Find(int id)
    {
        try
        {
            using var process = Process.GetProcessById(id);
            return new(id, process.ProcessName);
        }
        catch (Exception failure) when (failure is ArgumentException or InvalidOperationException or Win32Exception)
        {
            return null;
        }
    }
}
