using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Storage.FileFaults;

/// <summary>Runs each <see cref="FaultScenario"/> once for each of its file operations, with that operation failing.</summary>
[Trait("Tier", "Release")]
public sealed class FileFaultTests
{
    internal const int AccessDenied = 13;
    internal const int NoSpace = 28;
    private const int IOError = 5;
    private const int TooManyOpenFiles = 24;
    private const int ReadOnlyFileSystem = 30;

    // A node's start has hundreds of operations, and the one after a crash has the most kinds.
    [Fact]
    public Task Failed_file_operation_is_reported_and_loses_nothing() =>
        RunAsync(IOError, isLasting: false, FaultSweep.Scenarios.Keys.Except(["first-start", "start-after-stop"], StringComparer.Ordinal));

    [Theory]
    [InlineData(IOError, false)]
    [InlineData(IOError, true)]
    [InlineData(AccessDenied, false)]
    [InlineData(TooManyOpenFiles, false)]
    [InlineData(NoSpace, true)]
    [InlineData(ReadOnlyFileSystem, true)]
    public Task Other_and_lasting_file_errors_are_reported_and_lose_nothing(int error, bool isLasting) =>
        RunAsync(error, isLasting, FaultSweep.Scenarios.Keys);

    private static async Task RunAsync(int error, bool isLasting, IEnumerable<string> scenarios)
    {
        Needs.Linux("it uses LD_PRELOAD");
        using var work = new TempFolder();
        var library = Path.Combine(work.Path, "faults.so");
        var source = Path.Combine(Programs.RepositoryRoot, "tests/slow/DaprDynamo.IntegrationTests/Storage/FileFaults/faults.c");
        await using var compiler = ChildProcess.StartProgram(
            "gcc", Needs.Program("gcc"), ["-shared", "-fPIC", "-o", library, source], work.Path);
        Assert.True(await compiler.WaitForExitAsync() == 0, compiler.Output.ToString());

        await using var sweep = ChildProcess.StartProgram(
            "sweep",
            "dotnet",
            ["exec", typeof(ChildProgram).Assembly.Location, nameof(FaultSweep), $"{error}", $"{isLasting}", .. scenarios],
            work.Path,
            new Dictionary<string, string>(StringComparer.Ordinal) { [FaultInjector.LibraryVariable] = library });

        Assert.True(await sweep.WaitForExitAsync(TestTimeout.LongWork) == 0, sweep.Output.ToString());
    }
}
