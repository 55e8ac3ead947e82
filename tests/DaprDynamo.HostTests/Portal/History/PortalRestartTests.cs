using System.Net;
using System.Text.Json.Nodes;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.History;

public sealed class PortalRestartTests
{
    [Fact]
    public async Task Restarted_portal_shows_an_earlier_error_and_the_earlier_overview()
    {
        using var folder = new TempFolder();
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "right" });
        string[] arguments = [$"--Portal:Nodes:0={node.Address}"];
        string traceId;
        PortalSnapshot shown;
        await using (var portal = await TestPortal.StartAsync(arguments, folder))
        {
            using var http = new HttpClient();
            using var response = await http.GetAsync(new Uri(node.Address, "/v1/cart"));
            Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
            traceId = (string)(await response.Content.ReadFromJsonAsync<JsonNode>())!["traceId"]!;
            var publisher = portal.Host.Services.GetRequiredService<SnapshotPublisher>();
            await Poll.UntilAsync(
                () => publisher.Current is { Traces.Count: > 0, Health.Safety.Level: SafetyLevel.Unsafe }, () => portal.Output(20));
            shown = publisher.Current;
        }

        // The second portal is not started, so it cannot read the trace from the node again.
        await using var restarted = TestPortal.Build(arguments, folder);
        var history = restarted.Host.Services.GetRequiredService<PortalHistory>();
        var past = await history.ReadSnapshotAsync(DateTimeOffset.UtcNow, CancellationToken.None);

        Assert.True(Assert.Single(await history.FindTracesAsync(traceId, CancellationToken.None)).IsRejected);
        Assert.Equivalent(shown.Cluster.Ring, past!.Cluster.Ring, strict: true);
        Assert.Equivalent(shown.Cluster.Assess().Stops, past.Cluster.Assess().Stops, strict: true);
        Assert.Equal(shown.Health!.Safety, past.Health!.Safety);
    }
}
