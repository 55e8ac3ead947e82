using System.Collections.Concurrent;
using System.Formats.Tar;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.TestKit.Releases;

/// <summary>
/// Builds the programs of an earlier release, and caches them in the clone. A build takes minutes, so use it only in the slow tests that
/// run before a release.
/// </summary>
public static class ReleasedBuilds
{
    /// <summary>
    /// The environment variable that names a folder of existing builds: <c>{version}/node</c>, <c>portal</c> and <c>tool</c>.
    /// </summary>
    public const string FolderVariable = "DYNAMO_TEST_RELEASES";

    private static readonly ConcurrentDictionary<(Release Release, string Project), Lazy<Task<string>>> Builds = new();

    /// <summary>Returns the path of the assembly of a release's portal.</summary>
    /// <exception cref="FileNotFoundException"><see cref="FolderVariable"/> names a folder without this program.</exception>
    /// <exception cref="InvalidOperationException">The clone lacks the commit, or the build failed.</exception>
    public static Task<string> PortalAsync(Release release) => GetAsync(release, "DaprDynamo.Portal", "portal");

    /// <summary>Returns the path of the assembly of a release's tool, which includes its state store.</summary>
    /// <inheritdoc cref="PortalAsync" path="/exception"/>
    public static Task<string> ToolAsync(Release release) => GetAsync(release, "DaprDynamo.LocalCluster", "tool");

    internal static async Task<string> GetAsync(Release release, string project, string folderName)
    {
        if (Environment.GetEnvironmentVariable(FolderVariable) is { Length: > 0 } builds)
        {
            var named = Path.GetFullPath(Path.Combine(builds, release.Version, folderName, project + ".dll"));
            return File.Exists(named) ? named : throw new FileNotFoundException($"{FolderVariable} is set, but there is no {named}.");
        }

        return await Builds.GetOrAdd((release, project), static key => new(() => GetCachedAsync(key.Release, key.Project))).Value;
    }

    private static async Task<string> GetCachedAsync(Release release, string project)
    {
        var cache = Path.Combine(
            Programs.RepositoryRoot, "tests", "support", "DaprDynamo.TestKit", "obj", "releases", release.Commit, project);
        if (!Directory.Exists(cache))
        {
            // Build into a temporary folder and rename it when complete, so that an interrupted build is never used.
            var draft = $"{cache}.{Environment.ProcessId}";
            await PublishAsync(release, project, draft);
            try
            {
                Directory.Move(draft, cache);
            }
            catch (IOException) when (Directory.Exists(cache))
            {
                // Another test process completed the same build first, so discard this one.
                Directory.Delete(draft, recursive: true);
            }
        }

        return Path.Combine(cache, project + ".dll");
    }

    private static async Task PublishAsync(Release release, string project, string output)
    {
        using var work = new TempFolder();
        var archive = Path.Combine(work.Path, "source.tar");
        var source = Directory.CreateDirectory(Path.Combine(work.Path, "source")).FullName;
        await using var git = ChildProcess.StartProgram(
            "git archive", Needs.Program("git"), ["-C", Programs.RepositoryRoot, "archive", "--output", archive, release.Commit], source);
        await WaitForSuccessAsync(git);
        await TarFile.ExtractToDirectoryAsync(archive, source, overwriteFiles: false);

        // A newer SDK may warn about the old code, and the machine may lack the runtime that it targets.
        string[] options = ["-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false", "-p:RollForward=Major", "--disable-build-servers"];

        // Start outside the source, whose global.json may ask for an SDK that is not installed.
        await using var publish = ChildProcess.StartInSourceTree(
            ["publish", Path.Combine(source, "src", project), "--output", output, .. options], work.Path);
        await WaitForSuccessAsync(publish);
    }

    private static async Task WaitForSuccessAsync(ChildProcess process)
    {
        var exitCode = await process.WaitForExitAsync(TestTimeout.LongWork);
        if (exitCode != 0)
        {
            throw new InvalidOperationException($"'{process.Name}' exited with {exitCode}.\n{process.Output}");
        }
    }
}
