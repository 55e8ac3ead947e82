using System.Collections.Concurrent;
using System.Formats.Tar;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.TestKit.Releases;

/// <summary>Provides the node of an earlier release, for upgrade tests. The first build takes minutes: use it in the release check only.</summary>
public static class ReleasedNode
{
    /// <summary>The environment variable that names a folder of existing builds, each in <c>{version}/node</c>.</summary>
    public const string BuildsVariable = "DYNAMO_TEST_RELEASES";

    private const string AssemblyFile = "DaprDynamo.Node.dll";

    private static readonly ConcurrentDictionary<Release, Lazy<Task<string>>> Builds = new();

    /// <summary>Returns the release's node as a value of <see cref="NodeClusterOptions.Program"/>, building it if necessary.</summary>
    /// <exception cref="FileNotFoundException"><see cref="BuildsVariable"/> names a folder without this release.</exception>
    /// <exception cref="InvalidOperationException">The clone lacks the commit, or the build failed.</exception>
    public static async Task<IReadOnlyList<string>> GetAsync(Release release)
    {
        if (Environment.GetEnvironmentVariable(BuildsVariable) is { Length: > 0 } builds)
        {
            var named = Path.GetFullPath(Path.Combine(builds, release.Version, "node", AssemblyFile));
            return File.Exists(named) ? [named] : throw new FileNotFoundException($"{BuildsVariable} is set, but there is no {named}.");
        }

        return [await Builds.GetOrAdd(release, static key => new(() => GetCachedAsync(key))).Value];
    }

    private static async Task<string> GetCachedAsync(Release release)
    {
        var cache = Path.Combine(Programs.RepositoryRoot, "tests", "DaprDynamo.TestKit", "obj", "releases", release.Commit);
        if (!Directory.Exists(cache))
        {
            // Renamed when complete, so that an interrupted build is never used.
            var draft = $"{cache}.{Environment.ProcessId}";
            await PublishAsync(release, draft);
            try
            {
                Directory.Move(draft, cache);
            }
            catch (IOException) when (Directory.Exists(cache))
            {
                // Another test process finished first.
                Directory.Delete(draft, recursive: true);
            }
        }

        return Path.Combine(cache, AssemblyFile);
    }

    private static async Task PublishAsync(Release release, string output)
    {
        using var work = new TempFolder();
        var archive = Path.Combine(work.Path, "source.tar");
        var source = Directory.CreateDirectory(Path.Combine(work.Path, "source")).FullName;
        await RunAsync(Needs.Program("git"), ["-C", Programs.RepositoryRoot, "archive", "--output", archive, release.Commit], work);
        await TarFile.ExtractToDirectoryAsync(archive, source, overwriteFiles: false);

        // A newer SDK may warn about the old code.
        string[] options = ["-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false", "--disable-build-servers"];
        await RunAsync("dotnet", ["publish", Path.Combine(source, "src", "DaprDynamo.Node"), "--output", output, .. options], work);
    }

    private static async Task RunAsync(string program, string[] arguments, TempFolder folder)
    {
        await using var process = ChildProcess.StartProgram(program, program, arguments, folder.Path);
        var exitCode = await process.WaitForExitAsync();
        if (exitCode != 0)
        {
            throw new InvalidOperationException($"'{program} {string.Join(' ', arguments)}' exited with {exitCode}.\n{process.Output}");
        }
    }
}
