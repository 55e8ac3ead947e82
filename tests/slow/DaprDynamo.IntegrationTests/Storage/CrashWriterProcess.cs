using System.Diagnostics;
using System.Globalization;
using DaprDynamo.CrashWriter;

namespace DaprDynamo.IntegrationTests.Storage;

/// <summary>
/// Runs the crash writer, a program that writes to a store until it is killed, as a child process. Disposing kills the process, so that it
/// cannot outlive its test.
/// </summary>
internal sealed class CrashWriterProcess : IDisposable
{
    private readonly Process _process;
    private readonly Task<string> _errors;

    private CrashWriterProcess(Process process)
    {
        _process = process;
        _errors = process.StandardError.ReadToEndAsync();
    }

    public static CrashWriterProcess Start(string folder, int seed)
    {
        // The build copies the crash writer to the tests' output folder.
        var program = Path.Combine(AppContext.BaseDirectory, Path.GetFileName(typeof(CrashRecords).Assembly.Location));
        var start = new ProcessStartInfo("dotnet", ["exec", program, folder, seed.ToString(CultureInfo.InvariantCulture)])
        {
            // The writer stops when its standard input closes, so this unused pipe stops it if the test process dies.
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        return new(Process.Start(start) ?? throw new InvalidOperationException("The writer did not start."));
    }

    /// <summary>Returns the next line of the writer's output, or null after the writer has exited and all lines have been read.</summary>
    public ValueTask<string?> ReadLineAsync(CancellationToken cancellationToken) =>
        _process.StandardOutput.ReadLineAsync(cancellationToken);

    /// <summary>
    /// Kills the process. Unlike a power failure, this keeps the writes that are still in the operating system's page cache.
    /// </summary>
    public void Kill() => _process.Kill();

    /// <summary>Waits for the process to exit.</summary>
    /// <returns>The process's standard error output.</returns>
    public async Task<string> WaitForExitAsync(CancellationToken cancellationToken)
    {
        await _process.WaitForExitAsync(cancellationToken);
        return await _errors;
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            _process.WaitForExit();
        }

        _process.Dispose();
    }
}
