using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>
/// Checks that the commands of each documented procedure are chained, so that it stops at the first failure. Otherwise, a procedure that an
/// operator pastes into a shell could erase a disk after a failed safety check.
/// </summary>
public sealed class DocumentedProcedureTests
{
    [Theory]
    [InlineData("Recover from the loss of a majority")]
    [InlineData("Restart a node")]
    [InlineData("Replace a volume")]
    [InlineData("Restore data directories")]
    [InlineData("Scale down")]
    public void Documented_shell_commands_are_chained_so_that_they_stop_at_the_first_failure(string heading)
    {
        var followedLines = new DocumentedProcedure(heading).Blocks.SelectMany(lines => lines[..^1]).ToList();

        Assert.NotEmpty(followedLines);
        Assert.All(followedLines, line => Assert.EndsWith(" &&", line, StringComparison.Ordinal));
    }
}
