using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Dapr;

/// <summary>Checks the errors that the portal reports when its sidecar cannot call the nodes.</summary>
public class PortalThroughSidecarTests
{
    [Fact]
    public async Task Portal_reports_the_error_of_Dapr_while_Consul_is_down()
    {
        // By default, the sidecar is configured with a Consul address at which nothing listens.
        await using var sidecar = await InProcessSidecar.StartAsync("portal");

        await AssertPortalReportsAsync(
            sidecar, "Dapr could not call node-1 (500): failed to invoke, id: node-1, err: failed to query healthy consul services");
    }

    [Fact]
    public async Task Portal_error_mentions_DAPR_API_TOKEN_when_the_sidecar_rejects_its_token()
    {
        await using var sidecar = await InProcessSidecar.StartAsync("portal", apiToken: "unknown to the portal");

        await AssertPortalReportsAsync(sidecar, "Give the portal and its sidecar the same DAPR_API_TOKEN.");
    }

    private static async Task AssertPortalReportsAsync(InProcessSidecar sidecar, string expected)
    {
        await using var portal = await TestPortal.StartAsync(
            ["--Portal:Transport=Dapr", "--Portal:Nodes:0=node-1", $"--DAPR_HTTP_ENDPOINT={sidecar.HttpAddress}"]);
        using var http = new HttpClient { BaseAddress = portal.Address };
        var report = "";

        await Poll.UntilAsync(
            async () =>
            {
                using var response = await http.GetAsync("/healthz/ready");
                report = await response.Content.ReadAsStringAsync();
                return report.Contains("node-1", StringComparison.Ordinal);
            },
            () => report);

        Assert.Contains(expected, report, StringComparison.Ordinal);
    }
}
