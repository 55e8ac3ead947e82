using DaprDynamo.HostTests.Node.Contract;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using Xunit;

namespace DaprDynamo.HostTests.Node.Access;

/// <summary>While the secrets have a fault, the routes of nodes and portal that have no token are closed.</summary>
[Trait("Tier", "CI")]
public sealed class SecretFaultTests : IDisposable
{
    private const string Client = """{"Dynamo":{"Clients":{"a":{"Tokens":["a"],"Read":["*"]}}}}""";

    private static readonly string[] NodeRoutes = ["/v1/key", "/nodes", "/rights", "/admin/keys", "/telemetry/events", "/metrics"];
    private static readonly string[] PortalRoutes = ["/", "/v1/key", "/admin/tokens", "/metrics"];

    private readonly SecretsFolder _secrets = new();

    public void Dispose() => _secrets.Dispose();

    [Theory]
    [InlineData("README", "The folder is empty.", "no secret file")]
    [InlineData("secrets.json.bak", """{"Dynamo":{"ApiToken":"api","ClusterToken":"cluster"}}""", "no secret file")]
    [InlineData("secrets.json", """{"Dynamo":{"ApiToken":"","ClusterToken":""}}""", "'Dynamo:ClusterToken'")]
    [InlineData("secrets.json", """{"Dynamo":{"ApiToken":null}}""", "'Dynamo:ApiToken'")]
    [InlineData("Dynamo__Clients.json", "{", "Dynamo__Clients.json")]
    [InlineData("notes", "Rotate in May.", "notes")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Tokens":[""],"Read":["*"]}}}}""", "'Dynamo:Clients:a:Tokens:0'")]
    [InlineData("a.json", """{"Dynamo":{"Clients":{"a":{"Read":[""]}}}}""", "'Dynamo:Clients:a:Read'")]
    public async Task Node_that_starts_with_a_fault_is_closed_and_logs_the_cause(string name, string content, string cause)
    {
        _secrets.Write((name, content));

        await using var node = await StartNodeAsync();

        await AssertClosedAsync(node.Http, NodeRoutes);
        Assert.Contains(cause, node.Output(100), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Blank_token_closes_its_routes_and_does_not_revive_the_token_that_it_overrides()
    {
        _secrets.Write(("secrets.json", """{"Dynamo":{"ApiToken":"","ClusterToken":""}}"""));

        await using var node = await StartNodeAsync(("ApiToken", "api"), ("ClusterToken", "cluster"));

        await AssertClosedAsync(node.Http, NodeRoutes);
        Assert.Equal(401, (await node.Http.CallAsync("GET /v1/key", null, "Authorization: Bearer api")).Status);
        Assert.Contains("Dynamo:ApiToken", node.Output(100), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Conflict_closes_the_admin_API()
    {
        _secrets.Write(("a.json", Client), ("copy.json", Client));

        await using var node = await StartNodeAsync();

        await AssertClosedAsync(node.Http, NodeRoutes);
        Assert.Equal(200, (await node.Http.CallAsync("GET /rights", null, "Authorization: Bearer a")).Status);
    }

    [Fact]
    public async Task Later_fault_closes_a_node_and_ends_its_watches_until_it_is_corrected()
    {
        _secrets.Write(("secrets.json", "{}"));
        await using var node = await StartNodeAsync();
        await node.WaitUntilReadyAsync();
        using var stream = await WatchResponse.OpenAsync(node.Http);

        _secrets.Write(("secrets.json", "{"));
        await stream.ReadToEndAsync();
        await AssertClosedAsync(node.Http, NodeRoutes);

        _secrets.Write(("secrets.json", "{}"));
        await Poll.ForValueAsync(() => node.Http.CallAsync("GET /v1/key"), reply => reply.Status == 404, "The key API stays closed.");
        Assert.Equal(200, (await node.Http.CallAsync("GET /admin/keys")).Status);
    }

    [Fact]
    public async Task Closed_node_links_to_no_peer_until_the_fault_is_corrected()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var joining = await cluster.AddAsync(2, new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = _secrets.Path });
        await Poll.UntilAsync(() => cluster.Output(100).Contains("cluster token", StringComparison.Ordinal), () => cluster.Output(100));
        Assert.Equal(503, (await joining.Http.CallAsync("GET /healthz/ready")).Status);

        _secrets.Write(("secrets.json", "{}"));

        await joining.WaitUntilReadyAsync();
    }

    [Fact]
    public async Task Closed_node_does_not_start_on_a_public_address()
    {
        await using var node = TestNode.Build(
            new Dictionary<string, string?> { ["urls"] = "http://0.0.0.0:0", ["Dynamo:SecretsPath"] = _secrets.Path });

        var failure = await Assert.ThrowsAsync<StartupFailureException>(node.StartAsync);

        Assert.Equal(StartupFailure.ExitCodeBadOptions, failure.ExitCode);
    }

    [Theory]
    [InlineData("README", "The folder is empty.", 200)]
    [InlineData("secrets.json", """{"Dynamo":{"ApiToken":""}}""", 200)]
    [InlineData("notes", "Rotate in May.", 200)]
    [InlineData("Dynamo__Clients.json", "{", 401)]
    public async Task AllowAnonymous_keeps_routes_open_unless_they_have_clients(string name, string content, int keyApiStatus)
    {
        _secrets.Write((name, content));

        await using var node = await StartNodeAsync(("AllowAnonymous", "true"));

        Assert.Single((await node.Http.CallAsync("GET /admin/tokens")).Json["errors"]!.AsArray());
        Assert.Equal(keyApiStatus, (await node.Http.CallAsync("GET /rights")).Status);
    }

    /// <summary>The Compose files pass all tokens in the environment, and mount an empty folder for later use.</summary>
    [Fact]
    public async Task Empty_folder_is_no_problem_if_every_route_has_a_token()
    {
        await using var node = await StartNodeAsync(("ApiToken", "api"), ("ClusterToken", "cluster"));

        var tokens = await node.Http.CallAsync("GET /admin/tokens", null, "Authorization: Bearer cluster");

        Assert.Empty(tokens.Json["errors"]!.AsArray());
    }

    [Theory]
    [InlineData("README", "The folder is empty.")]
    [InlineData("secrets.json", """{"Portal":{"Token":""}}""")]
    [InlineData("secrets.json", """{"Portal":{"Oidc":{"Authority":""}}}""")]
    [InlineData("Dynamo__Clients.json", "{")]
    public async Task Portal_with_a_fault_is_closed_until_it_is_corrected(string name, string content)
    {
        _secrets.Write((name, content));
        await using var portal = await TestPortal.StartAsync([$"--Portal:SecretsPath={_secrets.Path}"]);
        using var http = new HttpClient { BaseAddress = portal.Address, Timeout = TestTimeout.Max };

        await AssertClosedAsync(http, PortalRoutes);
        Assert.Equal(401, (await http.CallAsync("GET /", null, "Accept: text/html")).Status);
        Assert.Equal(401, (await http.CallAsync("POST /hubs/cluster/negotiate")).Status);

        _secrets.Write((name, null), ("Dynamo__ApiToken", "only the nodes have a token"));
        await Poll.ForValueAsync(() => http.CallAsync("GET /admin/tokens"), reply => reply.Status == 200, "The portal stays closed.");
    }

    [Theory]
    [InlineData("--Portal:AllowAnonymous=true")]
    [InlineData("--Portal:Token=operator")]
    public async Task Portal_that_is_not_closed_lists_the_fault(string setting)
    {
        _secrets.Write(("notes", "Rotate in May."));
        await using var portal = await TestPortal.StartAsync([$"--Portal:SecretsPath={_secrets.Path}", setting]);
        using var http = new HttpClient { BaseAddress = portal.Address, Timeout = TestTimeout.Max };

        var tokens = await http.CallAsync("GET /admin/tokens", null, "Authorization: Bearer operator");

        Assert.Contains("notes", (string)Assert.Single(tokens.Json["errors"]!.AsArray())!, StringComparison.Ordinal);
    }

    private static async Task AssertClosedAsync(HttpClient http, string[] routes)
    {
        foreach (var route in routes)
        {
            Assert.Equal((route, 401), (route, (await http.CallAsync($"GET {route}")).Status));
        }
    }

    private Task<TestNode> StartNodeAsync(params (string Name, string Value)[] settings) => TestNode.StartAsync(
        settings.Append((Name: "SecretsPath", Value: _secrets.Path))
            .ToDictionary(setting => $"Dynamo:{setting.Name}", setting => (string?)setting.Value));
}
