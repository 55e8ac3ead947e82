using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.BrowserTests.Packaging;

/// <summary>
/// A temporary copy of the sources without build outputs. In the repository itself, files from an earlier restore or build could hide that
/// a documented command fails on a fresh checkout.
/// </summary>
internal sealed class CleanTree : IDisposable
{
    private static readonly string[] Outputs = ["bin", "obj", "data", "node_modules", "TestResults"];

    private readonly TempFolder _folder = new();

    internal CleanTree()
    {
        var root = new DirectoryInfo(Programs.RepositoryRoot);
        CopyFiles(root, Path);
        foreach (var name in (string[])["src", "tests"])
        {
            CopyTree(new DirectoryInfo(System.IO.Path.Combine(root.FullName, name)), PathOf(name));
        }
    }

    internal string Path => _folder.Path;

    internal string PathOf(params string[] parts) => System.IO.Path.Combine([Path, .. parts]);

    /// <summary>Runs a <c>dotnet</c> command in the tree's root, and fails unless it succeeds.</summary>
    internal Task DotnetAsync(params string[] arguments) => DotnetAsync(arguments, []);

    /// <inheritdoc cref="DotnetAsync(string[])"/>
    internal async Task DotnetAsync(string[] arguments, Dictionary<string, string> variables)
    {
        Dictionary<string, string> environment = new(variables) { ["MSBUILDDISABLENODEREUSE"] = "1" };
        await using var process = ChildProcess.StartInSourceTree(arguments, Path, environment);
        var exitCode = await process.WaitForExitAsync(TestTimeout.LongWork);
        Assert.True(exitCode == 0, $"{process.Name}\n{process.Output}");
    }

    /// <summary>Publishes a project into a folder outside the tree.</summary>
    /// <returns>The path of the executable.</returns>
    internal async Task<string> PublishAsync(string project, TempFolder destination)
    {
        var output = System.IO.Path.Combine(destination.Path, project);
        await DotnetAsync("publish", $"src/{project}", "--output", output);
        return System.IO.Path.Combine(output, Programs.FileNameOf(project));
    }

    public void Dispose() => _folder.Dispose();

    private static void CopyTree(DirectoryInfo source, string destination)
    {
        CopyFiles(source, destination);
        foreach (var folder in source.EnumerateDirectories().Where(folder => !Outputs.Contains(folder.Name)))
        {
            CopyTree(folder, System.IO.Path.Combine(destination, folder.Name));
        }
    }

    private static void CopyFiles(DirectoryInfo source, string destination)
    {
        Directory.CreateDirectory(destination);
        // In a linked Git worktree, .git is a file that points to the original repository and must not be copied.
        foreach (var file in source.EnumerateFiles().Where(file => file.Name != ".git"))
        {
            file.CopyTo(System.IO.Path.Combine(destination, file.Name));
        }
    }
}
