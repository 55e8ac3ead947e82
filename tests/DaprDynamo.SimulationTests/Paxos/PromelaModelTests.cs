using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Has Spin explore every interleaving of the model of one register through a join and a leave.</summary>
[Trait("Check", "Release")]
public class PromelaModelTests
{
    private static readonly string Model =
        Path.Combine(Programs.RepositoryRoot, "tests", "DaprDynamo.Simulation", "Models", "register.pml");

    [Fact]
    public async Task At_most_one_value_is_chosen_through_a_join_and_a_leave()
    {
        var report = await VerifyAsync();

        Assert.Contains("errors: 0", report, StringComparison.Ordinal);

        // A search that ran out of memory or depth reports no errors either, and neither does a model that never reaches its assertion.
        Assert.DoesNotMatch(@"Search not completed|depth too small|register\.pml:\d+, state", report);
    }

    [Theory]
    [InlineData("NO_FENCE")]
    [InlineData("NO_RECHECK")]
    [InlineData("NO_REGISTER_HANDOFF")]
    public async Task Two_values_are_chosen_if_a_rule_is_removed(string macro) =>
        Assert.Contains("assertion violated ((chosen==0)", await VerifyAsync($"-D{macro}"), StringComparison.Ordinal);

    private static async Task<string> VerifyAsync(params string[] definitions)
    {
        Needs.Spin();
        using var folder = new TempFolder();
        await RunAsync(Programs.Spin!, [.. definitions, "-a", Model]);
        await RunAsync(Programs.Gcc!, ["-O1", "-DSAFETY", "-DCOLLAPSE", "-DMEMLIM=1024", "-o", "pan", "pan.c"]);
        return await RunAsync(Path.Combine(folder.Path, "pan"), []);

        async Task<string> RunAsync(string program, string[] arguments)
        {
            await using var process = ChildProcess.StartProgram(Path.GetFileName(program), program, arguments, folder.Path);
            Assert.True(await process.WaitForExitAsync() == 0, $"{process.Output}");
            return $"{process.Output}";
        }
    }
}
