using System.Text.RegularExpressions;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Node;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node;

public class NodeOptionsTests
{
    [Theory]
    [InlineData("NodeId", "Node_1", "Node_1")]
    [InlineData("Partitions", "100", "power of two")]
    [InlineData("Replicas", "0", "Replicas")]
    [InlineData("ReadQuorum", "4", "1 to 3")]
    [InlineData("WriteQuorum", "0", "1 to 3")]
    [InlineData("RequestTimeoutMs", "1", "RequestTimeoutMs")]
    [InlineData("MinHedgeDelayMs", "1000", "MaxHedgeDelayMs")]
    [InlineData("Seeds:0", "127.0.0.1:1", "id=http://host:port")]
    [InlineData("Seeds:0", "node-2@zone=http://127.0.0.1:1", "id=http://host:port")]
    [InlineData("Seeds:0", "node-2", "id=http://host:port")]
    [InlineData("AdvertisedAddress", "node-1", "http://host:port")]
    [InlineData("AdvertisedAddress", "http://10.0.0.1:5081/path", "http://host:port")]
    [InlineData("Transport", "pigeon", "Transport")]
    [InlineData("ConsulAddress", "localhost:8500", "http://host:port")]
    [InlineData("Replaces", "node-1", "the ID of another node")]
    [InlineData("ApiToken", "\n", "the value is blank")]
    [InlineData("MetricsToken", "scrape", "no effect without ClusterToken")]
    [InlineData("Storage", "tape", "Storage")]
    [InlineData("Replica", "3", "Replicas")]
    public async Task Invalid_setting_fails_the_start_with_its_name(string name, string value, string expected)
    {
        var error = new StringWriter();

        var exitCode = await HostRunner.RunAsync(
            () => NodeHost.Build([], new Dictionary<string, string?>
            {
                ["urls"] = "http://127.0.0.1:0",
                ["Dynamo:Storage"] = "Memory",
                [$"Dynamo:{name}"] = value,
            }),
            NodeStartupFailure.Recognize,
            error);

        Assert.Equal(StartupFailure.ExitCodeBadOptions, exitCode);
        Assert.Contains(expected, error.ToString(), StringComparison.Ordinal);
        Assert.Single(error.ToString().TrimEnd().Split('\n'));
    }

    [Fact]
    public void Every_engine_setting_is_passed_to_the_engine()
    {
        var options = new NodeOptions();
        foreach (var setting in typeof(NodeOptions).GetProperties().Where(setting => setting.CanWrite))
        {
            var changed = setting.GetValue(options) switch
            {
                int number => number + 1,
                long number => number + 1,
                bool isSet => !isSet,
                null when setting.PropertyType == typeof(int?) => 1,
                var other => other,
            };
            setting.SetValue(options, changed);
        }

        var settings = typeof(NodeOptions).GetProperties().Select(setting => WithoutUnit(setting.Name)).ToHashSet(StringComparer.Ordinal);
        var offered = typeof(StorageNodeOptions).GetProperties().Where(setting => settings.Contains(WithoutUnit(setting.Name))).ToList();
        Assert.True(offered.Count > 10);
        var engine = EngineOptions.From(options, new MemoryPlan(heapSizeBytes: 1L << 30));
        Assert.All(offered, setting => Assert.NotEqual(setting.GetValue(new StorageNodeOptions()), setting.GetValue(engine)));

        static string WithoutUnit(string name) => Regex.Replace(name, "(Ms|Seconds|Hours)$", "");
    }

    [Fact]
    public async Task Line_break_after_a_secret_is_ignored()
    {
        await using var node = NodeHost.Build([], new Dictionary<string, string?>
        {
            ["Dynamo:ClusterToken"] = "members\n",
            ["Dynamo:ApiToken"] = " clients\r\n",
            ["Dynamo:ConsulToken"] = "",
        });

        var options = node.Services.GetRequiredService<NodeOptions>();

        Assert.Equal(("members", "clients", ""), (options.ClusterToken, options.ApiToken, options.ConsulToken));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Data_folder_in_use_fails_the_start_with_its_name()
    {
        var folder = Directory.CreateTempSubdirectory("daprdynamo-");
        try
        {
            Dictionary<string, string?> settings = new() { ["urls"] = "http://127.0.0.1:0", ["Dynamo:DataDirectory"] = folder.FullName };
            await using var first = NodeHost.Build([], settings);
            await first.StartAsync();
            var error = new StringWriter();

            Assert.Equal(
                StartupFailure.ExitCodeFailed,
                await HostRunner.RunAsync(() => NodeHost.Build([], settings), NodeStartupFailure.Recognize, error));
            Assert.Contains(folder.FullName, error.ToString(), StringComparison.Ordinal);
            await first.StopAsync();
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
