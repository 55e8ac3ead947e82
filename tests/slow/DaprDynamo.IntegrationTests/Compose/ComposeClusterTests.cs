using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Compose;

/// <summary>
/// Runs a cluster on three simulated hosts with the settings that <c>docker-compose config</c> renders. The Seq log server is down
/// throughout. If <c>DAPRD_PATH</c> and <c>SENTRY_PATH</c> are set, the real Dapr programs replace the fake sidecar. If
/// <c>PROMETHEUS_PATH</c> is set, Prometheus runs too.
/// </summary>
[Trait("Tier", "Release")]
public sealed class ComposeClusterTests(ITestOutputHelper output) : IAsyncDisposable
{
    /// <summary>
    /// The Accept header of Prometheus 3. This format permits dots in metric names, but the alert rules and the dashboard need names with
    /// underscores.
    /// </summary>
    private const string Prometheus3Format = "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8";

    private readonly List<NetworkNamespace> _namespaces = [];
    private readonly List<ComposeHost> _hosts = [];
    private ComposeFolder? _folder;

    /// <summary>An HTTP client that is attached to the hosts' network.</summary>
    private HttpClient Client => _namespaces[0].Http;

    private string ApiToken => _hosts[0].Setting("node", "Dynamo__ApiToken");

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => host.DisposeAsync().AsTask()));
        await Task.WhenAll(_namespaces.Select(network => network.DisposeAsync().AsTask()));
        _folder?.Dispose();
    }

    // All checks are in one test, because starting the hosts takes most of the time.
    [Fact]
    public async Task Three_hosts_form_a_cluster_that_survives_the_loss_of_the_first()
    {
        await StartHostsAsync();
        var clusterId = await WaitForClusterAsync();
        await CreateAsync(host: 1, "before");
        await ReadAsync(Node(3, "/v1/before?consistency=strong"), ApiToken, "before");
        await ReadThroughPortalAsync("before");
        await ScrapeMetricsAsync();
        await AssertOnlyDocumentedPortsAreExposedAsync();

        await _hosts[0].PowerOffAsync();
        await ReadAsync(Node(2, "/v1/before?consistency=strong"), ApiToken, "before");
        await CreateAsync(host: 3, "during");

        // Check that name resolution survived the loss of a host: Consul has a leader, and a restarted sidecar finds its peer. The requests
        // above do not prove that, because they may have used connections that were already open.
        await GetOnHostAsync(2, "http://127.0.0.1:8500/v1/catalog/nodes?consistent", "node-3");
        await _hosts[1].RestartAsync("sidecar");
        await CreateAsync(host: 2, "reconnected");
        await ReadAsync(Node(3, "/v1/reconnected?consistency=strong"), ApiToken, "reconnected");

        await _hosts[0].PowerOnAsync();
        var clusterIdAfterRestart = await WaitForClusterAsync();
        Assert.Equal(clusterId, clusterIdAfterRestart);
        await ReadAsync(Node(1, "/v1/during?consistency=strong"), ApiToken, "during");
        await ReadThroughPortalAsync("reconnected");
    }

    private static Uri Node(int host, string path) => new($"http://{ComposeFolder.AddressOf(host)}:5081{path}");

    private static Uri Portal(string path) => new($"http://{ComposeFolder.AddressOf(1)}:5080{path}");

    /// <summary>Sends an HTTP request without throwing on a connection failure.</summary>
    /// <returns>The response. If the connection fails, its status is 0 and its body is the error.</returns>
    private static async Task<(HttpStatusCode Status, string Body)> SendAsync(
        HttpClient http, Uri address, string? token = null, Action<HttpRequestMessage>? configure = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, address);
        request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
        configure?.Invoke(request);
        try
        {
            using var response = await http.SendAsync(request);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (HttpRequestException failure)
        {
            return (0, failure.Message);
        }
    }

    private async Task StartHostsAsync()
    {
        Array.ForEach(["consul", "bwrap", "setpriv"], program => Needs.Program(program));
        output.WriteLine(ContainerImage.IsDaprReal ? "Using the real daprd and Sentry." : "Using the stand-in sidecar.");
        _namespaces.Add(await NetworkNamespace.CreateAsync());
        await _namespaces[0].CreateBridgeAsync(ComposeFolder.AddressOf(100));
        _folder = await ComposeFolder.CreateAsync();
        for (var host = 1; host <= 3; host++)
        {
            _namespaces.Add(await NetworkNamespace.CreateAsync());
            await _namespaces[0].AttachAsync(_namespaces[host], ComposeFolder.AddressOf(host));
            _hosts.Add(new ComposeHost(await _folder.RenderAsync(host), _namespaces[host]));
        }

        await Task.WhenAll(_hosts.Select(host => host.PowerOnAsync()));
    }

    /// <summary>Waits until the nodes have formed one cluster, and returns its cluster ID.</summary>
    private async Task<string?> WaitForClusterAsync()
    {
        var token = _hosts[0].Setting("node", "Dynamo__ClusterToken");
        var convergence = new RingConvergence(["node-1", "node-2", "node-3"]);
        var views = new MembersResponse?[3];
        await Poll.UntilAsync(
            async () =>
            {
                for (var host = 1; host <= 3; host++)
                {
                    var members = await UntilAsync(() => SendAsync(Client, Node(host, "/admin/members"), token), "");
                    views[host - 1] = JsonSerializer.Deserialize<MembersResponse>(members, JsonSerializerOptions.Web);
                }

                return convergence.HasConverged(views);
            },
            () => Explain(convergence.LatestViewsDescription),
            progress: () => convergence.Progress);
        for (var host = 1; host <= 3; host++)
        {
            await UntilAsync(() => SendAsync(Client, Node(host, "/healthz/ready"), token), "");
        }

        return views[0]!.Formation;
    }

    /// <summary>Stores a key's own name as its value, with a linearizable write that is safe to retry.</summary>
    private async Task CreateAsync(int host, string key) => await UntilAsync(
        () => SendAsync(Client, Node(host, $"/v1/{key}"), ApiToken, request =>
        {
            request.Method = HttpMethod.Put;
            request.Headers.IfNoneMatch.Add(EntityTagHeaderValue.Any);
            request.Headers.Add("Idempotency-Key", $"create-the-key-{key}");
            request.Content = new StringContent($$"""{"value":"{{key}}"}""", null, "application/json");
        }),
        "");

    private async Task ReadAsync(Uri address, string token, string value)
    {
        var body = await UntilAsync(() => SendAsync(Client, address, token), "");
        Assert.Equal($"[\"{value}\"]", JsonNode.Parse(body)!["value"]!.ToJsonString());
    }

    private Task ReadThroughPortalAsync(string key) => ReadAsync(Portal($"/v1/{key}"), _hosts[0].Setting("portal", "Portal__Token"), key);

    private async Task ScrapeMetricsAsync()
    {
        var token = _hosts[0].Config("metrics-token");
        await UntilAsync(() => SendAsync(Client, Portal("/metrics"), token), "# TYPE");
        for (var host = 1; host <= 3; host++)
        {
            var catalog = await GetOnHostAsync(1, $"http://127.0.0.1:8500/v1/catalog/service/node-{host}?tag=daprdynamo", "ServicePort");
            var service = JsonNode.Parse(catalog)![0]!;
            var metrics = new Uri($"http://{service["ServiceAddress"]}:{service["ServicePort"]}/metrics");
            await UntilAsync(
                () => SendAsync(_hosts[0].Network.Http, metrics, token, request => request.Headers.Accept.ParseAdd(Prometheus3Format)),
                "\ndynamo_members_suspect");
        }

        if (ContainerImage.Prometheus is not null)
        {
            // Prometheus must report four targets as up: the three nodes and the portal.
            await GetOnHostAsync(1, "http://127.0.0.1:9090/api/v1/query?query=sum(up)", "\"4\"]");
            await GetOnHostAsync(1, "http://127.0.0.1:9090/api/v1/rules", "\"alerting\"");
        }
    }

    private async Task AssertOnlyDocumentedPortsAreExposedAsync()
    {
        int[] everyHost = [5081, 8300, 8301, 14101, .. ContainerImage.IsDaprReal ? [14201] : Array.Empty<int>()];
        var exposed = await Task.WhenAll(_hosts.Select(host => host.ExposedPortsAsync()));
        Assert.Equal([5080, .. everyHost], exposed[0]);
        Assert.Equal(everyHost, exposed[1]);

        Uri[] guarded = [Node(2, "/v1/before"), Node(2, "/admin/members"), Node(2, "/metrics"), Portal("/v1/before"), Portal("/metrics")];
        foreach (var address in guarded)
        {
            var response = await SendAsync(Client, address);
            Assert.Equal((address, HttpStatusCode.Unauthorized), (address, response.Status));
        }

        var consul = JsonNode.Parse(await GetOnHostAsync(2, "http://127.0.0.1:8500/v1/agent/self", ""))!;
        Assert.Equal("true", (string?)consul["Stats"]!["serf_lan"]!["encrypted"]);
        Assert.Equal("1", (string?)consul["Member"]!["Tags"]!["use_tls"]);
    }

    private Task<string> GetOnHostAsync(int host, string address, string expected) =>
        UntilAsync(() => SendAsync(_hosts[host - 1].Network.Http, new Uri(address)), expected);

    /// <summary>Repeats a request until it succeeds with a body that contains a text, and returns that body.</summary>
    private async Task<string> UntilAsync(Func<Task<(HttpStatusCode Status, string Body)>> sendAsync, string expected)
    {
        (HttpStatusCode Status, string Body) last = (0, "");
        await Poll.UntilAsync(
            async () =>
            {
                _hosts.ForEach(host => host.AssertRunning());
                last = await sendAsync();
                return (int)last.Status is >= 200 and < 300 && last.Body.Contains(expected, StringComparison.Ordinal);
            },
            () => Explain($"{last}"));
        return last.Body;
    }

    private string Explain(string seen) => string.Join('\n', _hosts.Select(host => host.Output).Prepend(seen));
}
