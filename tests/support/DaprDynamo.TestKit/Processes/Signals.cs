using System.Runtime.InteropServices;

namespace DaprDynamo.TestKit.Processes;

/// <summary>POSIX signals for child processes, which .NET can handle but not send.</summary>
internal static class Signals
{
    internal const int Interrupt = 2;
    internal const int Terminate = 15;

    // The number of SIGSTOP. Like that of SIGCONT, it differs between Linux and macOS.
    internal static readonly int Stop = OperatingSystem.IsLinux() ? 19 : 17;
    internal static readonly int Continue = OperatingSystem.IsLinux() ? 18 : 19;

    private const nint DefaultAction = 0;
    private const nint IgnoreAction = 1;

    // The size, in words, of a buffer that is larger than 'struct sigaction' on both Linux and macOS. On both, the struct's first field is
    // the handler.
    private const int SigactionBufferWords = 64;

    /// <summary>Sends a signal. Skips the test on Windows.</summary>
    internal static void Send(string name, int processId, int signal)
    {
        Needs.Unix($"it sends a signal to {name}");
        var result = Kill(processId, signal);
        if (result != 0)
        {
            throw new InvalidOperationException($"Failed to send signal {signal} to {name}: error {Marshal.GetLastPInvokeError()}.");
        }
    }

    /// <summary>
    /// Restores the default action of SIGINT if this process ignores it. A shell script starts background commands with SIGINT ignored,
    /// child processes inherit that, and .NET then installs no handler: a child would never react to <see cref="Interrupt"/>.
    /// </summary>
    internal static void StopIgnoringInterrupt()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        var current = new nint[SigactionBufferWords];
        var result = GetAction(Interrupt, newAction: 0, current);
        if (result == 0 && current[0] == IgnoreAction)
        {
            SetAction(Interrupt, DefaultAction);
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Kill(int processId, int signal);

    [DllImport("libc", EntryPoint = "sigaction")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetAction(int signal, nint newAction, [Out] nint[] current);

    [DllImport("libc", EntryPoint = "signal")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint SetAction(int signal, nint action);
}
