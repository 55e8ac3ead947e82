using System.Collections;
using System.Runtime.InteropServices;
using DaprDynamo.Disk;

namespace DaprDynamo.ServiceDefaults.Startup;

/// <summary>Replaces the program that this process runs, because the runtime reads its settings only when a program starts.</summary>
public static partial class ProcessImage
{
    /// <summary>Returns the environment, with each variable in the form <c>NAME=value</c>.</summary>
    public static List<string> ReadVariables() =>
        [.. Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(static entry => $"{entry.Key}={entry.Value}")];

    /// <summary>
    /// Runs another program on Unix. The process keeps its ID, so signals and the exit code need no forwarding. This method returns only if
    /// it fails.
    /// </summary>
    public static void Replace(string program, IEnumerable<string> arguments, IEnumerable<string> variables)
    {
        DeleteDiagnosticSocket();

        // A null ends each list.
        _ = Execute(program, [program, .. arguments, null], [.. variables, null]);
    }

    /// <summary>Deletes this runtime's socket for tools such as <c>dotnet-counters</c>, because the next runtime needs its name.</summary>
    private static void DeleteDiagnosticSocket()
    {
        try
        {
            foreach (var socket in Directory.GetFiles(Path.GetTempPath(), $"dotnet-diagnostic-{Environment.ProcessId}-*-socket"))
            {
                File.Delete(socket);
            }
        }
        catch (Exception failure) when (DiskErrors.IsFileError(failure))
        {
            // The program also works without that socket.
        }
    }

    [LibraryImport("libc", EntryPoint = "execve", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments, string?[] variables);
}
