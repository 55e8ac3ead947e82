using System.Text;
using Microsoft.Win32.SafeHandles;

namespace DaprDynamo.Tool.Output;

/// <summary>
/// Opens standard output so that writing to a closed pipe throws. <see cref="Console.Out"/> ignores that error, so <c>watch | head -1</c>
/// would never end.
/// </summary>
internal static class StandardOutput
{
    private const int FileDescriptor = 1;
    private const int ErrnoBrokenPipe = 32;
    private const int WindowsBrokenPipe = 109;
    private const int WindowsPipeClosing = 232;
    private const int WindowsPipeNotConnected = 233;

    internal static TextWriter Open() => OpenIfPipe() is { } pipe
        ? TextWriter.Synchronized(new StreamWriter(pipe, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false)) { AutoFlush = true })
        : Console.Out;

    /// <summary>Opens standard output for bytes, without a buffer.</summary>
    internal static Stream OpenBinary() => OpenIfPipe() ?? Console.OpenStandardOutput();

    /// <summary>Whether a write failed because the program that reads the output has closed the pipe.</summary>
    internal static bool IsClosedPipe(IOException error) => OperatingSystem.IsWindows()
        ? error.HResult is WindowsBrokenPipe or WindowsPipeClosing or WindowsPipeNotConnected
        : error.HResult == ErrnoBrokenPipe;

    /// <returns>Null if standard output is not a pipe.</returns>
    private static Stream? OpenIfPipe() => OperatingSystem.IsWindows() ? WindowsOutputPipe.Open() : OpenIfUnixPipe();

    private static FileStream? OpenIfUnixPipe()
    {
        if (!Console.IsOutputRedirected)
        {
            return null;
        }

        FileStream? pipe = null;
        try
        {
            pipe = new FileStream(new SafeFileHandle(FileDescriptor, ownsHandle: false), FileAccess.Write, bufferSize: 0);
            if (!pipe.CanSeek)
            {
                return pipe;
            }
        }
        catch (Exception other) when (other is IOException or ArgumentException or UnauthorizedAccessException)
        {
            // The descriptor cannot be opened as a stream, so the caller falls back to the console.
        }

        // Use the console if the output is a file. A FileStream tracks its own position, and would overwrite what other writers, such as
        // standard error, append to that file.
        pipe?.Dispose();
        return null;
    }
}
