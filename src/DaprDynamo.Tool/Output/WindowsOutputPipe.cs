using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Tool.Output;

/// <summary>
/// Writes to standard output on Windows as the console's stream does, but reports every error. A <see cref="FileStream"/> would bind an
/// asynchronous pipe to this process's completion port, which works only once, although other processes may share the pipe.
/// </summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsOutputPipe(nint handle) : SequentialStream
{
    private const int StandardOutputId = -11;
    private const int PipeFileType = 3;

    public override bool CanWrite => true;

    /// <returns>Null if standard output is not a pipe.</returns>
    internal static WindowsOutputPipe? Open()
    {
        var handle = GetStdHandle(StandardOutputId);
        return GetFileType(handle) == PipeFileType ? new(handle) : null;
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            var isWritten = WriteFile(handle, in buffer[0], buffer.Length, out var writtenCount, overlapped: 0);
            if (!isWritten)
            {
                var error = Marshal.GetLastPInvokeError();
                throw new IOException(Marshal.GetPInvokeErrorMessage(error), error);
            }

            buffer = buffer[writtenCount..];
        }
    }

    [DllImport("kernel32.dll")]
    private static extern nint GetStdHandle(int id);

    [DllImport("kernel32.dll")]
    private static extern int GetFileType(nint file);

    [DllImport("kernel32.dll", SetLastError = true)]
    private static extern bool WriteFile(nint file, in byte bytes, int count, out int writtenCount, nint overlapped);
}
