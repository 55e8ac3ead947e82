using System.Net;
using DaprDynamo.HostTests.Dapr;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests the settings, readiness and authentication of a node that runs with a Dapr sidecar.</summary>
public class DaprNodeTests
{
    [Theory]
    [InlineData("Dynamo:NodeId=node-1;APP_ID=node-2", "APP_ID is 'node-2'")]
    [InlineData("Dynamo:NodeId=node-1;DAPR_APP_ID=node-2", "DAPR_APP_ID is 'node-2'")]
    [InlineData("APP_ID=node-1;DAPR_APP_ID=node-2", "DAPR_APP_ID is 'node-2'")]
    [InlineData("APP_ID=Node_1", "'Node_1' must be 1 to 63 lower-case letters, digits and hyphens")]
    [InlineData("APP_ID=12", "IP address")]
    [InlineData("APP_ID=node-1;DAPR_HTTP_PORT=many", "DAPR_HTTP_PORT is 'many'")]
    [InlineData("APP_ID=node-1;Dynamo:Seeds:0=http://a:1", "not an app ID")]
    [InlineData("APP_ID=node-1;Dynamo:AdvertisedAddress=http://a:1", "call each other by app ID")]
    [InlineData("APP_ID=node-1;Dynamo:Discovery=Consul;CONSUL_HTTP_ADDR=::", "CONSUL_HTTP_ADDR is '::'")]
    [InlineData("APP_ID=node-1;Dynamo:Discovery=Consul;Dynamo:Seeds:0=node-1", "not used with Consul")]
    public async Task Invalid_or_conflicting_Dapr_setting_fails_the_start(string settings, string expected)
    {
        var error = new StringWriter();

        var exitCode = await HostRunner.RunAsync(() => Build(settings).Host, NodeStartupFailure.Recognize, error);

        Assert.Equal(StartupFailure.ExitCodeBadOptions, exitCode);
        Assert.Contains(expected, error.ToString(), StringComparison.Ordinal);
        Assert.Single(error.ToString().TrimEnd().Split('\n'));
    }

    [Fact]
    public async Task Node_takes_id_and_port_from_Dapr()
    {
        await using var node = Build("APP_ID=node-7;APP_PORT=0", urls: null);

        Assert.Equal("node-7", node.Host.Configuration["Dynamo:NodeId"]);
        Assert.Equal("0", node.Host.Configuration["Dynamo:PeerPort"]);
    }

    [Fact]
    public async Task Node_without_its_sidecar_is_live_but_not_ready()
    {
        await using var node = await StartAsync(
            "APP_ID=node-7;DAPR_HTTP_ENDPOINT=http://127.0.0.1:1;Dynamo:Seeds:0=node-7;Dynamo:Seeds:1=node-8");
        Assert.Equal(HttpStatusCode.OK, (await node.Http.GetAsync("/healthz/live")).StatusCode);
        var ready = await node.Http.GetAsync("/healthz/ready");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        Assert.Contains("sidecar", await ready.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_whose_sidecar_is_lost_in_Consul_says_so_in_readiness_and_problems()
    {
        await using var consul = await FakeConsul.StartAsync();
        await using var sidecar = await InProcessSidecar.StartAsync("node-7");
        await using var node = await StartAsync($"APP_ID=node-7;Dynamo:Discovery=Consul;Dynamo:ConsulAddress={consul.Address};"
            + $"DAPR_HTTP_ENDPOINT={sidecar.HttpAddress};DAPR_GRPC_ENDPOINT={sidecar.GrpcAddress}");

        foreach (var path in new[] { "/healthz/ready", "/admin/problems" })
        {
            var report = "";
            await Poll.UntilAsync(
                async () =>
                {
                    using var response = await node.Http.GetAsync(path);
                    report = await response.Content.ReadAsStringAsync();
                    return report.Contains("Dynamo:SidecarInternalPort", StringComparison.Ordinal);
                },
                () => report);
        }
    }

    [Theory]
    [InlineData("/v1/key", "", HttpStatusCode.NotFound)]
    [InlineData("/v1/key", "dapr-caller-app-id: shop", HttpStatusCode.Unauthorized)]
    [InlineData("/v1/key", "Dapr-Callee-App-Id: node-7", HttpStatusCode.Unauthorized)]
    [InlineData("/v1/key", "dapr-api-token: wrong", HttpStatusCode.Unauthorized)]
    [InlineData("/v1/key", "dapr-caller-app-id: shop|dapr-api-token: right", HttpStatusCode.NotFound)]
    [InlineData("/admin/members", "dapr-caller-app-id: shop", HttpStatusCode.Unauthorized)]
    [InlineData("/admin/members", "dapr-caller-app-id: shop|dapr-api-token: right", HttpStatusCode.OK)]
    [InlineData("/healthz/live", "", HttpStatusCode.OK)]
    [Trait("Tier", "CI")]
    public async Task Sidecar_calls_require_the_app_token(string path, string headers, HttpStatusCode expected)
    {
        await using var node = await StartAsync("Dynamo:Transport=Direct;Dynamo:NodeId=node-7;APP_API_TOKEN=right");

        using var response = await SendAsync(node, HttpMethod.Get, path, headers);

        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("", HttpStatusCode.Unauthorized)]
    [InlineData("dapr-api-token: right", HttpStatusCode.UnsupportedMediaType)]
    [Trait("Tier", "CI")]
    public async Task Peer_link_to_a_node_with_a_sidecar_requires_the_app_token(string headers, HttpStatusCode expected)
    {
        await using var node = await StartAsync("APP_ID=node-7;APP_API_TOKEN=right;DAPR_HTTP_ENDPOINT=http://127.0.0.1:1");

        using var response = await SendAsync(node, HttpMethod.Post, "/daprdynamo.peer.v1.PeerLinks/Open", headers);

        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Long_request_line_is_parsed_on_both_the_public_and_the_peer_port()
    {
        await using var node = await StartAsync("APP_ID=node-7;DAPR_HTTP_ENDPOINT=http://127.0.0.1:1");
        var path = $"/v1/key?clock={new string('c', 33_000)}";

        var statuses = new List<HttpStatusCode>();
        foreach (var (address, version) in node.Host.Urls.Zip([HttpVersion.Version11, HttpVersion.Version20]))
        {
            using var request = new HttpRequestMessage(HttpMethod.Delete, new Uri(new Uri(address), path))
            {
                Version = version,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            using var response = await node.Http.SendAsync(request);
            statuses.Add(response.StatusCode);
        }

        Assert.Equal([HttpStatusCode.BadRequest, HttpStatusCode.BadRequest], statuses);
    }

    private static async Task<HttpResponseMessage> SendAsync(TestNode node, HttpMethod method, string path, string headers)
    {
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative));
        foreach (var header in headers.Split('|', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = header.Split(": ", 2);
            request.Headers.TryAddWithoutValidation(parts[0], parts[1]);
        }

        return await node.Http.SendAsync(request);
    }

    private static TestNode Build(string settings, string? urls = "http://127.0.0.1:0") => TestNode.Build(new Dictionary<string, string?>(
        settings.Split(';').Select(setting => setting.Split('=', 2)).Select(parts => KeyValuePair.Create(parts[0], (string?)parts[1]))
            .Prepend(KeyValuePair.Create("Dynamo:Transport", (string?)"Dapr")).DistinctBy(setting => setting.Key))
    { ["urls"] = urls });

    private static async Task<TestNode> StartAsync(string settings)
    {
        var node = Build(settings);
        await node.StartAsync();
        return node;
    }
}
