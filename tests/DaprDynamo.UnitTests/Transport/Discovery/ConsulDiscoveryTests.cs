using System.Net;
using System.Text;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Membership;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.Transport.Discovery;
using Xunit;

namespace DaprDynamo.UnitTests.Transport.Discovery;

public class ConsulDiscoveryTests
{
    private const string Catalog =
        """{"consul":[],"node-1":["daprdynamo"],"node-2":["daprdynamo"],"node-3":["x","daprdynamo"],"shop":["x"]}""";

    [Fact]
    public async Task Discovery_returns_tagged_Consul_services_with_the_healthy_ones_first()
    {
        using var consul = Consul(("node-2", Instance("10.0.0.2", 5082, "critical")), ("node-3", Instance("10.0.0.3", 5083, "passing")));

        var found = await Discovery(consul).DiscoverAsync(CancellationToken.None);

        Assert.Null(found.Error);
        Assert.Equal(
            [new Seed("node-3", new Uri("http://10.0.0.3:5083")), new Seed("node-2", new Uri("http://10.0.0.2:5082"))], found.Seeds);
    }

    [Fact]
    public async Task Seeds_are_app_IDs_instead_of_addresses_with_Dapr()
    {
        using var consul = Consul(("node-2", Instance("10.0.0.2", 3502, "passing")), ("node-3", "[]"));

        var found = await Discovery(consul, throughDapr: true).DiscoverAsync(CancellationToken.None);

        Assert.Equal([new Seed("node-2", new Uri("http://node-2"))], found.Seeds);
    }

    [Fact]
    public async Task Other_clusters_and_invalid_addresses_are_skipped()
    {
        using var consul = Consul(
            ("node-2", Instance("10.0.0.2", 5082, "passing", cluster: "another")), ("node-3", Instance("not a host", 0, "passing")));

        Assert.Empty((await Discovery(consul).DiscoverAsync(CancellationToken.None)).Seeds);
    }

    [Fact]
    public async Task Failed_lookup_of_one_service_still_returns_the_others()
    {
        using var consul = Consul(("node-2", "<html>"), ("node-3", Instance("10.0.0.3", 5083, "passing")));

        var found = await Discovery(consul).DiscoverAsync(CancellationToken.None);

        Assert.Equal(new Seed("node-3", new Uri("http://10.0.0.3:5083")), Assert.Single(found.Seeds));
        Assert.Contains("/v1/health/service/node-2", found.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(HttpStatusCode.InternalServerError, "")]
    [InlineData(HttpStatusCode.Forbidden, "Permission denied")]
    [InlineData(HttpStatusCode.OK, "<html>")]
    [InlineData(HttpStatusCode.OK, """{"node-1":7}""")]
    [InlineData(HttpStatusCode.OK, """["node-1"]""")]
    public async Task Invalid_Consul_response_yields_an_error_and_no_seeds(HttpStatusCode status, string body)
    {
        using var consul = new StubHandler(_ => StubHandler.Json(body, status));

        var found = await Discovery(consul).DiscoverAsync(CancellationToken.None);

        Assert.Empty(found.Seeds);
        Assert.Contains("Consul", found.Error, StringComparison.Ordinal);
        Assert.Contains(
            "Consul",
            (await Discovery(consul).RegisterAsync(hasUnresponsiveSeeds: false, CancellationToken.None)).Reason,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_one_of_two_nodes_creates_the_cluster()
    {
        using var consul = new FakeStore();
        var first = Discovery(consul, nodeId: "node-1");
        var second = Discovery(consul, nodeId: "node-2");

        var approvals = await Task.WhenAll(
            first.RegisterAsync(false, CancellationToken.None),
            second.RegisterAsync(false, CancellationToken.None));

        Assert.Single(approvals, approval => !approval.IsDenied);

        // The node that claimed the bootstrap key in Consul must be allowed to claim it again, because it may crash before it creates the
        // cluster.
        Assert.Equal(Approval.Granted, await (approvals[0].IsDenied ? second : first).RegisterAsync(false, CancellationToken.None));
        Assert.Contains(
            "delete the Consul key",
            (await (approvals[0].IsDenied ? first : second).RegisterAsync(false, CancellationToken.None)).Reason,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Another_node_may_replace_a_lost_bootstrap_node_only_if_storage_is_in_memory(bool isDurable, bool isReplaced)
    {
        using var consul = new FakeStore();
        Assert.Equal(
            Approval.Granted, await Discovery(consul, nodeId: "node-1", isDurable: isDurable).RegisterAsync(false, CancellationToken.None));

        var approval =
            await Discovery(consul, nodeId: "node-2", isDurable: isDurable).RegisterAsync(false, CancellationToken.None);

        Assert.Equal(isReplaced, !approval.IsDenied);
    }

    [Theory]
    [InlineData(true, 7, true)]
    [InlineData(true, 8, false)]
    [InlineData(false, 8, true)]
    public async Task Bootstrap_node_that_lost_its_disk_does_not_create_a_second_cluster(
        bool isDurable, ulong generationAfter, bool mayCreateCluster)
    {
        using var consul = new FakeStore();
        Assert.Equal(
            Approval.Granted, await Discovery(consul, isDurable: isDurable, generation: 7).RegisterAsync(false, CancellationToken.None));

        var approval = await Discovery(consul, isDurable: isDurable, generation: generationAfter)
            .RegisterAsync(false, CancellationToken.None);

        Assert.Equal(mayCreateCluster, !approval.IsDenied);
        if (!mayCreateCluster)
        {
            Assert.Contains("delete the Consul key daprdynamo/shop/founder", approval.Reason, StringComparison.Ordinal);
            Assert.Equal(
                Approval.Granted,
                await Discovery(consul, isDurable: isDurable, generation: 7).RegisterAsync(false, CancellationToken.None));
        }
    }

    [Fact]
    public async Task Bootstrap_entry_written_by_an_earlier_release_is_accepted()
    {
        using var consul = new FakeStore();
        consul.Write("""{"NodeId":"node-1","IsDurable":true}""");

        Assert.Contains(
            "delete the Consul key",
            (await Discovery(consul, nodeId: "node-2").RegisterAsync(false, CancellationToken.None)).Reason, StringComparison.Ordinal);
        Assert.Equal(Approval.Granted, await Discovery(consul, generation: 7).RegisterAsync(false, CancellationToken.None));
        Assert.True((await Discovery(consul, generation: 8).RegisterAsync(false, CancellationToken.None)).IsDenied);
    }

    [Fact]
    public async Task No_cluster_is_created_while_a_listed_node_is_down()
    {
        using var consul = new FakeStore();

        Assert.True((await Discovery(consul).RegisterAsync(hasUnresponsiveSeeds: true, CancellationToken.None)).IsDenied);
        Assert.Null(consul.Value);
    }

    /// <summary>
    /// Consul omits results that the token may not read, so an empty filtered response does not prove that no other node exists.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Discovery_reports_a_permission_error_when_Consul_ACLs_filter_the_response(bool isDurable)
    {
        using var consul = new StubHandler(request =>
        {
            var founder = $$"""{"NodeId":"node-1","IsDurable":{{(isDurable ? "true" : "false")}},"Generation":"1"}""";
            var response = StubHandler.Json(request.RequestUri!.AbsolutePath switch
            {
                _ when request.Method == HttpMethod.Put => "true",
                var path when path.StartsWith("/v1/kv/", StringComparison.Ordinal) =>
                    $$"""[{"Value":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(founder))}}","ModifyIndex":3}]""",
                "/v1/catalog/services" => "{}",
                _ => "[]",
            });
            response.Headers.Add("X-Consul-Results-Filtered-By-ACLs", "true");
            return response;
        });
        var discovery = Discovery(consul, nodeId: "node-2", isDurable: isDurable);

        Assert.Contains("not have permission", (await discovery.DiscoverAsync(CancellationToken.None)).Error, StringComparison.Ordinal);
        var approval = await discovery.RegisterAsync(hasUnresponsiveSeeds: false, CancellationToken.None);
        Assert.Contains("not have permission", approval.Reason, StringComparison.Ordinal);
        Assert.DoesNotContain("delete", approval.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_waits_for_a_bootstrap_node_that_is_still_registered()
    {
        using var consul = new StubHandler(request => StubHandler.Json(
            request.RequestUri!.AbsolutePath.StartsWith("/v1/kv/", StringComparison.Ordinal)
                ? $$"""[{"Value":"{{Convert.ToBase64String("""{"NodeId":"node-1","IsDurable":true}"""u8)}}","ModifyIndex":3}]"""
                : Instance("10.0.0.1", 5081, "critical")));

        Assert.Contains(
            "waiting for it to respond",
            (await Discovery(consul, nodeId: "node-2").RegisterAsync(hasUnresponsiveSeeds: false, CancellationToken.None)).Reason,
            StringComparison.Ordinal);
    }

    private static ConsulDiscovery Discovery(
        HttpMessageHandler handler, bool throughDapr = false, string nodeId = "node-1", bool isDurable = true, ulong generation = 1) =>
        new(
            new ConsulAgent(new Uri("http://localhost:8500"), "token", handler, TimeSpan.FromSeconds(5)),
            new ConsulNode(nodeId, "shop", throughDapr, isDurable),
            () => generation);

    private static StubHandler Consul(params (string Service, string Health)[] services) => new(request =>
    {
        var path = request.RequestUri!.AbsolutePath;
        if (path == "/v1/catalog/services")
        {
            return StubHandler.Json(Catalog);
        }

        var health = services.FirstOrDefault(service => path == $"/v1/health/service/{service.Service}").Health;
        return health is null ? new HttpResponseMessage(HttpStatusCode.NotFound) : StubHandler.Json(health);
    });

    private static string Instance(string host, int port, string status, string cluster = "shop") =>
        $$"""
        [{
            "Node": { "Address": "10.0.0.9" },
            "Service": { "Address": "{{host}}", "Port": {{port}}, "Meta": { "cluster": "{{cluster}}" } },
            "Checks": [{ "Status": "passing" }, { "Status": "{{status}}" }]
        }]
        """;

    /// <summary>Fakes one key of Consul's key-value store, including check-and-set. It reports that no service is registered.</summary>
    private sealed class FakeStore : HttpMessageHandler
    {
        private readonly Lock _lock = new();

        internal byte[]? Value { get; private set; }

        private ulong Index { get; set; }

        internal void Write(string value)
        {
            Value = Encoding.UTF8.GetBytes(value);
            Index++;
        }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var body = request.Content is null ? [] : await request.Content.ReadAsByteArrayAsync(cancellationToken);
            lock (_lock)
            {
                if (request.RequestUri!.AbsolutePath.StartsWith("/v1/health/", StringComparison.Ordinal))
                {
                    return StubHandler.Json("[]");
                }

                Assert.Equal("/v1/kv/daprdynamo/shop/founder", request.RequestUri.AbsolutePath);
                if (request.Method == HttpMethod.Get)
                {
                    return Value is null
                        ? new HttpResponseMessage(HttpStatusCode.NotFound)
                        : StubHandler.Json($$"""[{"Value":"{{Convert.ToBase64String(Value)}}","ModifyIndex": {{Index}} }]""");
                }

                var isIndexCurrent = request.RequestUri.Query == $"?cas={Index}";
                if (isIndexCurrent)
                {
                    Value = body;
                    Index++;
                }

                return StubHandler.Json(isIndexCurrent ? "true" : "false");
            }
        }
    }
}
