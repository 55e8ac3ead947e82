using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Runs the bulk-load benchmark on a small scale: many clients write real data, and a node is killed halfway through.</summary>
[Trait("Tier", "Release")]
public sealed class BulkLoadTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Values_written_during_a_node_failure_are_readable_from_every_node()
    {
        using var folder = new TempFolder();
        await using var driver = ChildProcess.Start(
            "bulk driver", "DaprDynamo.Benchmarks.dll", ["load", "--nodes", "3", "--keys", "300", "--clients", "32"], folder.Path);
        try
        {
            Assert.Equal(0, await driver.WaitForExitAsync(TestTimeout.LongWork));
        }
        finally
        {
            output.WriteLine(driver.Output.ToString());
        }
    }
}
