using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Operators paste procedures into a shell, which would erase a disk after a failed check unless the lines are chained.</summary>
public sealed class DocumentedProcedureTests
{
    [Theory]
    [InlineData("Restart a node")]
    [InlineData("Upgrade from a release before 0.3.0")]
    [InlineData("Replace a volume")]
    [InlineData("Scale down")]
    public void Procedure_stops_at_its_first_failure(string heading)
    {
        var followedLines = new DocumentedProcedure(heading).Blocks.SelectMany(lines => lines[..^1]).ToList();

        Assert.NotEmpty(followedLines);
        Assert.All(followedLines, line => Assert.EndsWith(" &&", line, StringComparison.Ordinal));
    }
}
