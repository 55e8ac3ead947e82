using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Cluster;

/// <summary>Tests the startup of a node that has the <c>Dynamo:Replaces</c> setting but no way to discover other nodes.</summary>
public sealed class ReplacesSettingTests : IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Replacement_node_with_an_empty_disk_and_no_seeds_fails_to_start()
    {
        // Try to start the node twice. If the first failed start had wrongly created a cluster, the second start would succeed and fail
        // this test.
        for (var start = 0; start < 2; start++)
        {
            await using var node = TestNode.Build(Settings(replaces: "node-2"));

            var failure = await Assert.ThrowsAnyAsync<Exception>(node.StartAsync);

            Assert.Equal(
                new StartupFailure(
                    "'Dynamo:Replaces' is set, but the node has no way to find the cluster. Set 'Dynamo:Seeds', or use Consul discovery.",
                    StartupFailure.ExitCodeBadOptions),
                NodeStartupFailure.Recognize(failure));
        }
    }

    [Fact]
    public async Task Existing_member_restarts_without_seeds_even_if_configured_to_replace_a_node()
    {
        var first = await TestNode.StartAsync(Settings(replaces: null));
        await first.DisposeAsync();

        await using var member = await TestNode.StartAsync(Settings(replaces: "node-2"));

        using var response = await member.Http.GetAsync(new Uri("/admin/members", UriKind.Relative));
        Assert.Contains("node-4", await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private Dictionary<string, string?> Settings(string? replaces) => new()
    {
        ["Dynamo:NodeId"] = "node-4",
        ["Dynamo:Storage"] = null,
        ["Dynamo:DataDirectory"] = _folder.Path,
        ["Dynamo:Replaces"] = replaces,
    };
}
