using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace DaprDynamo.TestKit.Processes;

/// <summary>
/// A child process whose output is captured. Its process tree is killed on disposal, or at the latest when the test process exits. On
/// Windows, which has no POSIX signals, the methods that send a signal skip the running test.
/// </summary>
public sealed class ChildProcess : IAsyncDisposable
{
    // Prefixes of environment variables that the child must not inherit, because they would change its behavior.
    private static readonly string[] ExcludedVariablePrefixes =
        ["ASPNETCORE_", "DOTNET_URLS", "DYNAMO__", "DAPR_", "APP_", "AWS_", "CONSUL_", "OTEL_", "DOTNET_ENVIRONMENT", "URLS"];

    private static readonly string TempVariable = OperatingSystem.IsWindows() ? "TMP" : "TMPDIR";
    private static readonly ConcurrentDictionary<int, Process> Running = new();

    private readonly Process _process;

    static ChildProcess() => AppDomain.CurrentDomain.ProcessExit += (_, _) =>
    {
        foreach (var process in Running.Values)
        {
            try
            {
                process.Kill(entireProcessTree: true);
            }
            catch (InvalidOperationException)
            {
                // Its owner has just disposed of it. The others must still end.
            }
        }
    };

    private ChildProcess(string name, Process process)
    {
        Name = name;
        _process = process;
    }

    /// <summary>The name of the process in failure messages.</summary>
    public string Name { get; }

    /// <summary>The process ID.</summary>
    public int Id => _process.Id;

    /// <summary>The combined standard output and standard error.</summary>
    public CapturedOutput Output { get; } = new();

    /// <summary>Whether the process has exited.</summary>
    public bool HasExited => _process.HasExited;

    /// <summary>The bytes that the process has read from files, including from the page cache. Only Linux reports them.</summary>
    public long ReadSizeBytes => ReadIoCounter(line: 0);

    /// <summary>The bytes that the process has written to files, including to the page cache. Only Linux reports them.</summary>
    public long WrittenSizeBytes => ReadIoCounter(line: 1);

    /// <summary>The open files and sockets, except the assemblies that the runtime loads on first use. Only Linux reports them.</summary>
    public int OpenFileCount => OperatingSystem.IsLinux()
        ? new DirectoryInfo($"/proc/{_process.Id}/fd").EnumerateFileSystemInfos()
            .Count(file => Path.GetExtension(file.LinkTarget) != ".dll")
        : 0;

    /// <summary>The CPU time and memory that the process has used.</summary>
    public ProcessUsage Usage
    {
        get
        {
            _process.Refresh();
            return new ProcessUsage(DateTimeOffset.UtcNow, _process.TotalProcessorTime, _process.WorkingSet64);
        }
    }

    /// <summary>The exit code, which is available only after the process has exited.</summary>
    public int ExitCode => _process.ExitCode;

    /// <summary>Starts <c>dotnet assembly arguments...</c>; see <see cref="NativePrograms.CommandFor"/>.</summary>
    public static ChildProcess Start(
        string name,
        string assemblyFile,
        IEnumerable<string> arguments,
        string workingDirectory,
        IReadOnlyDictionary<string, string>? environment = null)
    {
        var command = NativePrograms.CommandFor(assemblyFile);
        return StartProgram(name, command[0], [.. command[1..], .. arguments], workingDirectory, environment);
    }

    /// <summary>
    /// Starts a command of the .NET SDK in a source tree. Its temporary files go to the system's folder, because the compiler server
    /// outlives the tree, a copy of the tree would hang on the runtime's named pipes, and concurrent restores must share NuGet's locks.
    /// </summary>
    public static ChildProcess StartInSourceTree(
        IReadOnlyList<string> arguments, string root, IReadOnlyDictionary<string, string>? environment = null)
    {
        var variables = environment?.ToDictionary() ?? [];
        variables[TempVariable] = Path.GetTempPath();
        return StartProgram($"dotnet {string.Join(' ', arguments)}", "dotnet", arguments, root, variables);
    }

    /// <summary>Starts an executable.</summary>
    public static ChildProcess StartProgram(
        string name,
        string program,
        IReadOnlyList<string> arguments,
        string workingDirectory,
        IReadOnlyDictionary<string, string>? environment = null)
    {
        ArgumentNullException.ThrowIfNull(arguments);
        var start = new ProcessStartInfo
        {
            FileName = program,
            WorkingDirectory = workingDirectory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
            UseShellExecute = false,
        };
        foreach (var argument in arguments)
        {
            start.ArgumentList.Add(argument);
        }

        // Put temporary files in the working directory, so that they are deleted with it even if the process is killed.
        start.Environment[TempVariable] = workingDirectory;
        foreach (var setting in start.Environment.Keys.Where(IsExcludedVariable).ToList())
        {
            start.Environment.Remove(setting);
        }

        foreach (var (variable, value) in environment ?? new Dictionary<string, string>(StringComparer.Ordinal))
        {
            start.Environment[variable] = value;
        }

        var process = new Process { StartInfo = start };
        var child = new ChildProcess(name, process);
        process.OutputDataReceived += (_, line) => child.Output.Add(line.Data);
        process.ErrorDataReceived += (_, line) => child.Output.Add(line.Data);
        Signals.StopIgnoringInterrupt();
        process.Start();
        Running[process.Id] = process;
        process.StandardInput.Close();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return child;
    }

    /// <summary>Sends SIGINT, as Ctrl+C does.</summary>
    public void SendInterrupt() => Send(Signals.Interrupt);

    /// <summary>Sends SIGTERM, as a service manager does.</summary>
    public void SendTerminate() => Send(Signals.Terminate);

    /// <summary>Pauses the process with SIGSTOP. Its connections stay open.</summary>
    public void Freeze() => Send(Signals.Stop);

    /// <summary>Resumes the process after <see cref="Freeze"/>.</summary>
    public void Thaw() => Send(Signals.Continue);

    /// <summary>Kills the process with SIGKILL to simulate a crash, and waits until it has exited.</summary>
    public async Task KillAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
        }

        await WaitForExitAsync();
    }

    /// <summary>Waits until the process has exited and its output is complete, and returns the exit code.</summary>
    /// <param name="timeout">The time limit; null for <see cref="TestTimeout.Max"/>.</param>
    /// <exception cref="TimeoutException">The process did not exit in time.</exception>
    public async Task<int> WaitForExitAsync(TimeSpan? timeout = null)
    {
        await _process.WaitForExitAsync().WithTimeoutAsync(() => $"{Name} still runs. Its output:\n{Output}", timeout);
        Running.TryRemove(_process.Id, out _);
        return _process.ExitCode;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        try
        {
            if (!_process.HasExited)
            {
                _process.Kill(entireProcessTree: true);
            }

            await WaitForExitAsync();
        }
        finally
        {
            Running.TryRemove(_process.Id, out _);
            _process.Dispose();
        }
    }

    private static bool IsExcludedVariable(string setting) =>
        ExcludedVariablePrefixes.Any(prefix => setting.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));

    private void Send(int signal) => Signals.Send(Name, _process.Id, signal);

    private long ReadIoCounter(int line) => OperatingSystem.IsLinux()
        ? long.Parse(File.ReadLines($"/proc/{_process.Id}/io").ElementAt(line).Split(' ')[1], CultureInfo.InvariantCulture)
        : 0;
}
