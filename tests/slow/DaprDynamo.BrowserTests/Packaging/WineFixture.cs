using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.BrowserTests.Packaging;

/// <summary>Publishes the tool together with the .NET runtime for Windows, and runs it in a Wine prefix of its own.</summary>
public sealed class WineFixture : IAsyncDisposable
{
    private const string Project = "DaprDynamo.LocalCluster";

    private readonly TempFolder _folder = new();
    private Task<string>? _preparation;

    private string Prefix => Path.Combine(_folder.Path, "prefix");

    /// <summary>Returns the path under which a Windows program finds a file of this machine.</summary>
    internal static string ToWindowsPath(string path) => "Z:" + path.Replace('/', '\\');

    /// <summary>Starts the tool. The first call publishes it, and creates the prefix.</summary>
    /// <param name="script">A bash command in which <c>"$@"</c> stands for the tool and its arguments.</param>
    internal async Task<ChildProcess> StartToolAsync(TempFolder folder, string[] arguments, string script = "exec \"$@\"")
    {
        Needs.Linux("Wine");
        Needs.Program("wine");
        _preparation ??= PrepareAsync();
        var tool = await _preparation;
        return StartShell($"{arguments[0]} under Wine", folder, script, ["wine", ToWindowsPath(tool), .. arguments]);
    }

    /// <summary>Searches the Windows user's profile, which includes the temporary folder.</summary>
    internal string[] FindUserFiles(string pattern) => Directory.GetFiles(
        Path.Combine(Prefix, "drive_c", "users"), pattern,
        new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint });

    public async ValueTask DisposeAsync()
    {
        if (Directory.Exists(Prefix))
        {
            await RunShellAsync("wineserver --kill; wineserver --wait");
        }

        _folder.Dispose();
    }

    private async Task<string> PrepareAsync()
    {
        var published = Environment.GetEnvironmentVariable("DYNAMO_TEST_PUBLISHED_TOOL");
        if (string.IsNullOrEmpty(published))
        {
            using var tree = new CleanTree();
            published = Path.Combine(_folder.Path, Project);
            await tree.DotnetAsync("publish", $"src/{Project}", "--runtime", "win-x64", "--self-contained", "--output", published);
        }

        // Wine's services keep the output of the program that starts them open, so they start here, with a file, and stay between tests.
        // The overrides prevent the downloads of Mono and Gecko.
        Directory.CreateDirectory(Prefix);
        await RunShellAsync(
            "{ wineserver -p300 && WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe=' wine wineboot; } &>log || { cat log; false; }");
        return Path.GetFullPath(Path.Combine(published, $"{Project}.exe"));
    }

    private async Task RunShellAsync(string script)
    {
        await using var shell = StartShell(script, _folder, script, []);
        var exitCode = await shell.WaitForExitAsync(TestTimeout.LongWork);
        Assert.True(exitCode == 0, $"{script}\n{shell.Output}");
    }

    private ChildProcess StartShell(string name, TempFolder folder, string script, string[] arguments)
    {
        var variables = LongTimeouts.VariablesWith(new Dictionary<string, string>
        {
            ["WINEPREFIX"] = Prefix,
            ["WINEDEBUG"] = "-all",
            ["HOME"] = _folder.Path,
            ["DISPLAY"] = "",
            ["LC_ALL"] = "C.UTF-8",
            // All processes of a prefix must look for its server's socket in the same folder.
            ["TMPDIR"] = _folder.Path,
            // With W^X, Wine 8 crashes a program that frees a dynamic method.
            ["DOTNET_EnableWriteXorExecute"] = "0",
            // The hook is one of the assemblies that CI precompiles.
            ["DOTNET_STARTUP_HOOKS"] = "",
        });

        // A stricter umask would make files private without an ACL.
        return ChildProcess.StartProgram(
            name, "bash", ["-o", "pipefail", "-c", $"umask 022; {script}", "bash", .. arguments], folder.Path, variables);
    }
}
