using System.Diagnostics;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.IntegrationTests.Storage;

/// <summary>Runs programs under strace, to record their system calls or to inject errors into them.</summary>
internal static class Strace
{
    /// <summary>Skips the test if strace is not installed or is not permitted to trace a process.</summary>
    public static void Require()
    {
        Needs.Linux("it uses strace");
        var strace = Needs.Program("strace");
        using var tried = Process.Start(new ProcessStartInfo(strace, ["-f", "-o", "/dev/null", "true"]) { RedirectStandardError = true })!;
        var error = tried.StandardError.ReadToEnd();
        tried.WaitForExit();
        if (tried.ExitCode != 0)
        {
            throw Needs.Missing($"strace is not permitted to trace a process here: {error}");
        }
    }

    /// <summary>
    /// Runs a .NET program from the tests' output folder. <paramref name="program"/> is any type in the program's assembly.
    /// </summary>
    public static ChildProcess Run(
        IEnumerable<string> options, Type program, IEnumerable<string> arguments, string workingDirectory) => ChildProcess.StartProgram(
        "strace",
        "strace",
        [.. options, "dotnet", "exec", Path.Combine(AppContext.BaseDirectory, Path.GetFileName(program.Assembly.Location)), .. arguments],
        workingDirectory);
}
