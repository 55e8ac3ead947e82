using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests;

/// <summary>
/// Checks that tests can send SIGINT to their child processes, even if the test run itself was started with SIGINT ignored.
/// </summary>
[Trait("Tier", "Release")]
public sealed class InterruptTests : IDisposable
{
    private const int EndedByInterrupt = 128 + 2;

    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Interrupt_ends_a_child_process()
    {
        Needs.Unix("it sends SIGINT");
        await using var child = ChildProcess.StartProgram("sleep", "sleep", ["3600"], _folder.Path);

        child.SendInterrupt();

        Assert.Equal(EndedByInterrupt, await child.WaitForExitAsync());
    }

    [Fact]
    public async Task SIGINT_ends_a_child_process_even_if_the_test_run_ignores_SIGINT()
    {
        Needs.Unix("it starts a test run with SIGINT ignored");
        var test = $"FullyQualifiedName={typeof(InterruptTests).FullName}.{nameof(Interrupt_ends_a_child_process)}";

        await using var run = ChildProcess.StartProgram(
            "test run",
            "/bin/sh",
            ["-c", "trap '' INT; exec dotnet test \"$0\" --filter \"$1\"", typeof(InterruptTests).Assembly.Location, test],
            _folder.Path,
            new Dictionary<string, string>(StringComparer.Ordinal) { ["DOTNET_CLI_UI_LANGUAGE"] = "en" });

        Assert.True(await run.WaitForExitAsync(TestTimeout.LongWork) == 0, run.Output.ToString());
        Assert.Matches(@"Passed: +1,", run.Output.ToString());
    }

    public void Dispose() => _folder.Dispose();
}
