using System.Text.Json.Nodes;
using Xunit;

namespace DaprDynamo.HostTests.LocalCluster;

public sealed class RuntimeSettingsTests
{
    /// <summary><c>daprdynamo node</c> runs inside the tool's process, so it gets only the tool's settings.</summary>
    [Theory]
    [InlineData("System.GC.HeapHardLimitPercent")]
    [InlineData("System.GC.Gen0MaxBudget")]
    [InlineData("System.GC.ConserveMemory")]
    [InlineData("System.GC.RegionSize")]
    [InlineData("System.Threading.ThreadPool.HillClimbing.Disable")]
    public void Tool_has_the_runtime_setting_that_keeps_a_node_small_and_fast(string name)
    {
        var ofNode = ReadSetting("DaprDynamo.Node", name);

        Assert.NotNull(ofNode);
        Assert.Equal(ofNode, ReadSetting("DaprDynamo.LocalCluster", name));
    }

    private static string? ReadSetting(string program, string name)
    {
        var configuration = JsonNode.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, $"{program}.runtimeconfig.json")))!;
        return configuration["runtimeOptions"]!["configProperties"]![name]?.ToJsonString();
    }
}
