using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Settings;
using Xunit;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>Runs the manual's commands in bash, with the real tool. Variables select the cluster and the S3 server.</summary>
internal sealed class ManualShell : IDisposable
{
    private readonly TempFolder _folder = new();

    /// <param name="s3">A server that has been started.</param>
    internal ManualShell(SeaweedServer s3)
        : this(s3.Variables)
    {
    }

    internal ManualShell(Dictionary<string, string> variables)
    {
        Needs.Unix("a POSIX shell");
        var bin = Directory.CreateDirectory(Path.Combine(Folder, "bin")).FullName;
        var tool = Path.Combine(AppContext.BaseDirectory, "DaprDynamo.LocalCluster.dll");
        File.WriteAllText(Path.Combine(bin, "daprdynamo"), $$"""
            #!/bin/sh
            exec "${DOTNET_HOST_PATH:-dotnet}" '{{tool}}' "$@"
            """);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(Path.Combine(bin, "daprdynamo"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        Variables = variables;
        Variables["PATH"] = $"{bin}:{Environment.GetEnvironmentVariable("PATH")}";
        Variables[SettingsFile.PathVariable] = Path.Combine(Folder, "config.json");
    }

    internal string Folder => _folder.Path;

    internal Dictionary<string, string> Variables { get; }

    public void Dispose() => _folder.Dispose();

    /// <summary>Returns the lines below a heading that call the tool.</summary>
    internal static List<string> CommandsOf(string heading) =>
    [
        .. MarkdownPage.At("src/docs/backup.md").Blocks
            .Where(block => block.Heading == heading)
            .SelectMany(block => block.Code.Split('\n'))
            .Where(line => line.StartsWith("daprdynamo ", StringComparison.Ordinal)),
    ];

    internal void Select(Uri node) => Variables[ClusterConnectionSettings.AddressVariable] = node.ToString();

    /// <summary>Starts a command. Bash replaces itself with a simple command, so killing the result kills the tool.</summary>
    internal ChildProcess Start(string command) =>
        ChildProcess.StartProgram("bash", Needs.Program("bash"), ["-o", "pipefail", "-c", command], Folder, Variables);

    /// <summary>Runs a command, and asserts its exit code.</summary>
    /// <returns>Its output and messages.</returns>
    internal async Task<string> RunAsync(string command, int exitCode = 0)
    {
        await using var shell = Start(command);
        Assert.True(await shell.WaitForExitAsync(TestTimeout.LongWork) == exitCode, $"{command}\n{shell.Output}");
        return shell.Output.ToString();
    }
}
