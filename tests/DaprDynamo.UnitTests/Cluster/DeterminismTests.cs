using System.Text.RegularExpressions;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

/// <summary>
/// The simulator must be able to replay the engine from a seed. So the engine gets time, randomness and IDs from injected sources, and
/// stays on its caller's thread.
/// </summary>
public partial class DeterminismTests
{
    [Theory]
    [InlineData("DaprDynamo.Core")]
    [InlineData("DaprDynamo.Cluster")]
    public void Engine_uses_no_clock_randomness_or_threads(string project)
    {
        var files = Directory.GetFiles(Path.Combine(RepositoryRoot(), "src", project), "*.cs", SearchOption.AllDirectories)
            .Where(file => !file.Contains($"{Path.DirectorySeparatorChar}obj{Path.DirectorySeparatorChar}", StringComparison.Ordinal))
            .ToList();

        Assert.NotEmpty(files);
        Assert.All(files, file => Assert.DoesNotMatch(Forbidden(), File.ReadAllText(file)));
    }

    [Fact]
    public void BannedSymbols_file_lists_nondeterministic_APIs_for_both_engine_projects()
    {
        var banned = File.ReadAllText(Path.Combine(RepositoryRoot(), "src", "DaprDynamo.Cluster", "BannedSymbols.txt"));
        foreach (var project in (string[])["DaprDynamo.Core", "DaprDynamo.Cluster"])
        {
            Assert.Contains(
                "BannedSymbols.txt",
                File.ReadAllText(Path.Combine(RepositoryRoot(), "src", project, project + ".csproj")),
                StringComparison.Ordinal);
        }

        string[] symbols = ["DateTime.UtcNow", "Guid.NewGuid", "Random.Shared", "Task.Run", "Threading.Thread;", "ConfigureAwait"];
        foreach (var symbol in symbols)
        {
            Assert.Contains(symbol, banned, StringComparison.Ordinal);
        }
    }

    private static string RepositoryRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "DaprDynamo.sln")))
        {
            folder = folder.Parent;
        }

        return folder?.FullName ?? throw new InvalidOperationException("The tests are not running inside the repository.");
    }

    [GeneratedRegex(
        @"DateTime(Offset)?\.(Utc)?Now|Guid\.NewGuid|Random\.Shared|new Random\(\)|Task\.Run|\bThread\.|ThreadPool"
        + @"|ConfigureAwait\(false\)|\.Wait\(\)|GetAwaiter\(\)\.GetResult|TimeProvider\.System|Stopwatch")]
    private static partial Regex Forbidden();
}
