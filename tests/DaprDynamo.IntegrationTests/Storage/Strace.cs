using System.Diagnostics;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.IntegrationTests.Storage;

/// <summary>Runs programs whose system calls are recorded, or fail as told.</summary>
internal static class Strace
{
    /// <summary>Skips the test, and says why, where strace is missing or may not watch a process.</summary>
    public static void Require()
    {
        Needs.Linux("it uses strace");
        var strace = Needs.Program("strace");
        using var tried = Process.Start(new ProcessStartInfo(strace, ["-f", "-o", "/dev/null", "true"]) { RedirectStandardError = true })!;
        var error = tried.StandardError.ReadToEnd();
        tried.WaitForExit();
        if (tried.ExitCode != 0)
        {
            throw new InvalidOperationException($"{Needs.SkipToken}strace may not watch a process here: {error}");
        }
    }

    /// <summary>Runs a .NET program that lies beside this one; the type is any of its own.</summary>
    public static ChildProcess Run(IEnumerable<string> options, Type program, IEnumerable<string> arguments, string workingDirectory) => ChildProcess.StartProgram(
        "strace",
        "strace",
        [.. options, "dotnet", "exec", Path.Combine(AppContext.BaseDirectory, Path.GetFileName(program.Assembly.Location)), .. arguments],
        workingDirectory);
}
