using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Node.Contract;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using Xunit;

namespace DaprDynamo.HostTests.Node.Access;

/// <summary>How a running node follows edits of its secret files.</summary>
public sealed class TokenReloadTests : IDisposable
{
    private readonly SecretsFolder _secrets = new();

    public void Dispose() => _secrets.Dispose();

    [Fact]
    public async Task Revoked_or_narrowed_token_loses_its_watches_and_others_keep_theirs()
    {
        _secrets.Write(("clients.json", Clients(revoked: "\"revoked\"", narrowed: "*", widened: "key")));
        await using var node = await StartAsync();
        using var revoked = As(node, "revoked");
        using var narrowed = As(node, "narrowed");
        using var widened = As(node, "widened");
        var keptPoll = widened.CallAsync($"GET /v1/key?wait={KeyApi.MaxWaitSeconds}");
        var revokedPoll = revoked.CallAsync($"GET /v1/key?wait={KeyApi.MaxWaitSeconds}");
        using var revokedStream = await WatchResponse.OpenAsync(revoked);
        using var narrowedStream = await WatchResponse.OpenAsync(narrowed);
        await Poll.ForValueAsync(
            () => node.Http.CallAsync("GET /admin/tokens"),
            reply => reply.Json["tokens"]!.AsArray().Sum(token => (int)token!["openConnections"]!) == 4,
            "The watches are not open.");

        _secrets.Write(("clients.json", Clients(revoked: "", narrowed: "other/", widened: "k")));

        await revokedStream.ReadToEndAsync();
        await narrowedStream.ReadToEndAsync();
        Assert.Equal(503, (await revokedPoll).Status);
        Assert.Equal(401, (await revoked.CallAsync($"GET /v1/key?wait={KeyApi.MaxWaitSeconds}")).Status);
        Assert.Equal(403, (await narrowed.CallAsync("GET /v1/key")).Status);
        Assert.Equal(201, (await widened.CallAsync("POST /v1/key", """{"value":1}""")).Status);
        Assert.Equal(200, (await keptPoll).Status);

        static string Clients(string revoked, string narrowed, string widened) => $$"""
            { "Dynamo": { "Clients": {
                "revoked": { "Tokens": [{{revoked}}], "Read": ["*"] },
                "narrowed": { "Tokens": ["narrowed"], "Read": ["{{narrowed}}"] },
                "widened": { "Tokens": ["widened"], "Write": ["{{widened}}"] }
            } } }
            """;
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task First_token_ends_anonymous_watches()
    {
        _secrets.Write(("secrets.json", "{}"));
        await using var node = await StartAsync();
        using var stream = await WatchResponse.OpenAsync(node.Http);

        _secrets.Write(("Dynamo__ApiToken", "first"));

        await stream.ReadToEndAsync();
        Assert.Equal(401, (await node.Http.CallAsync("GET /v1/key")).Status);
    }

    [Theory]
    [InlineData("Dynamo__ApiToken", null, "anyone could use the key API")]
    [InlineData("Dynamo__Zone", "west", "Dynamo:Zone takes effect only after a restart")]
    [InlineData("Dynamo__ClusterToken", "added", "needs a restart")]
    [InlineData("clients.json", """{"Dynamo": {"ApiToken": """, "not valid JSON")]
    [Trait("Tier", "CI")]
    public async Task Invalid_edit_keeps_the_old_tokens_and_warns(string name, string? content, string warning)
    {
        _secrets.Write(("Dynamo__ApiToken", "old"));
        await using var node = await StartAsync();
        using var old = As(node, "old");

        _secrets.Write((name, content));

        await Poll.UntilAsync(() => node.Output(100).Contains(warning, StringComparison.Ordinal), () => node.Output(100));
        Assert.Equal(404, (await old.CallAsync("GET /v1/key")).Status);
        Assert.Equal(401, (await node.Http.CallAsync("GET /v1/key")).Status);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Mistakes_of_other_teams_block_no_revocation_and_grant_nothing()
    {
        _secrets.Write(
            ("Dynamo__ClusterToken", "admin"),
            ("cart.json", Client("cart", """["cart-1"]""", """["cart/"]""")),
            ("typo.json", Client("typo", """["typo-1", "typo-2"]""", """["typo/"]""")),
            ("torn.json", Client("torn", """["torn-1"]""", """["torn/"]""")));
        await using var node = await StartAsync();

        _secrets.Write(
            ("typo.json", Client("typo", """["typo-2", "typo-3"]""", """["typo/*", "cart/"]""")),
            ("torn.json", Client("torn", """["torn-2"]""", """["torn/" """)),
            ("a-copy.json", Client("copy", """["copy-1"]""", "\"*\"")),
            ("notes", "Rotate in May."),
            ("cart.json", Client("cart", """["cart-2"]""", """["cart/"]""")));

        await Poll.ForValueAsync(() => ReadAsync("cart-2 cart/"), status => status == 404, "The token is not reloaded.");
        string[] reads = ["cart-1 cart/", "typo-1 typo/", "typo-2 typo/", "typo-2 cart/", "typo-3 typo/", "torn-1 torn/", "copy-1 cart/"];
        var statuses = await Task.WhenAll(reads.Select(ReadAsync));
        Assert.Equal([401, 401, 404, 403, 401, 404, 401], statuses);
        await Poll.ForValueAsync(CountErrorsAsync, count => count == 4, "The errors are not listed.");
        using var tool = new ToolRun(("DAPRDYNAMO_CLUSTER_TOKEN", "admin"));
        var listed = await tool.RunAsync("tokens", "--address", node.Address.ToString());
        Assert.Contains("torn.json", listed.Messages, StringComparison.Ordinal);

        _secrets.Write(("typo.json", null), ("torn.json", null), ("a-copy.json", null), ("notes", null));
        await Poll.ForValueAsync(CountErrorsAsync, count => count == 0, "The errors remain.");
        Assert.Equal(401, await ReadAsync("torn-1 torn/"));

        static string Client(string name, string tokens, string write) =>
            $$"""{ "Dynamo": { "Clients": { "{{name}}": { "Tokens": {{tokens}}, "Write": {{write}} } } } }""";

        async Task<int> ReadAsync(string tokenAndKey) =>
            (await node.Http.CallAsync($"GET /v1/{tokenAndKey[7..]}", body: null, $"Authorization: Bearer {tokenAndKey[..6]}")).Status;

        async Task<int> CountErrorsAsync() =>
            (await node.Http.CallAsync("GET /admin/tokens", body: null, "Authorization: Bearer admin")).Json["errors"]!.AsArray().Count;
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task New_broken_file_disables_no_client_and_an_emptied_file_revokes_its_own()
    {
        _secrets.Write(("Dynamo__Clients__a.json", """{"Dynamo":{"Clients":{"a":{"Tokens":["a"],"Read":["*"]}}}}"""));
        await using var node = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = _secrets.Path, ["Dynamo:Clients:b:Tokens:0"] = "b" });
        await node.WaitUntilReadyAsync();
        using var a = As(node, "a");
        using var b = As(node, "b");
        Assert.Equal(404, (await a.CallAsync("GET /v1/key")).Status);

        const string Emptied = """{"Dynamo":{"Clients":{}}}""";
        _secrets.Write(("Dynamo__Clients.json", ""), ("Dynamo__Clients__a.json", Emptied), ("Dynamo__Clients__c.json", Emptied));

        await Poll.ForValueAsync(() => a.CallAsync("GET /v1/key"), reply => reply.Status == 401, "The token is not revoked.");
        Assert.Equal(403, (await b.CallAsync("GET /v1/key")).Status);
    }

    [Theory]
    [InlineData(false, 404)]
    [InlineData(true, 401)]
    [Trait("Tier", "CI")]
    public async Task Stale_copy_revives_no_token_while_its_original_is_broken(bool isBrokenAtStart, int currentStatus)
    {
        const string Current = """{"Dynamo":{"Clients":{"a":{"Tokens":["current"],"Read":["*"]}}}}""";
        const string Stale = """{"Dynamo":{"Clients":{"a":{"Tokens":["old","current"],"Read":["*"]}}}}""";
        const string Original = "Dynamo__Clients__a.json";
        _secrets.Write((Original, isBrokenAtStart ? "{" : Current), ("a.json", Stale));
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = _secrets.Path });
        await node.WaitUntilReadyAsync();
        using var old = As(node, "old");
        using var current = As(node, "current");
        using var marker = As(node, "b");

        _secrets.Write((Original, "{"), ("b.json", """{"Dynamo":{"Clients":{"b":{"Tokens":["b"],"Read":["*"]}}}}"""));
        await Poll.ForValueAsync(() => marker.CallAsync("GET /v1/key"), reply => reply.Status == 404, "The files are not reloaded.");

        Assert.Equal((401, currentStatus), ((await old.CallAsync("GET /v1/key")).Status, (await current.CallAsync("GET /v1/key")).Status));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Clock_stays_valid_while_its_cluster_token_is_accepted()
    {
        _secrets.Write(("Dynamo__ClusterToken", "old"));
        await using var node = await StartAsync();
        using var admin = As(node, "new");
        var put = $$"""{"value":2,"clock":"{{(await node.Http.CallAsync("POST /v1/key", """{"value":1}"""))["clock"]}}"}""";

        _secrets.Write(("Dynamo__AcceptedClusterTokens__0", "old"), ("Dynamo__ClusterToken", "new"));
        await Poll.ForValueAsync(() => admin.CallAsync("GET /admin/members"), reply => reply.Status == 200, "The token is not reloaded.");
        Assert.Equal(200, (await node.Http.CallAsync("PUT /v1/key", put)).Status);

        using var tool = new ToolRun(("DAPRDYNAMO_CLUSTER_TOKEN", "new"));
        var old = (await tool.RunAsync("tokens", "--json", "--address", node.Address.ToString())).Json[1];
        Assert.Equal("Dynamo:AcceptedClusterTokens:0", old.GetProperty("setting").GetString());
        Assert.Equal(SecretsFolder.FingerprintOf("old"), old.GetProperty("fingerprint").GetString());
        Assert.Contains("clock", old.GetProperty("lastCaller").GetString(), StringComparison.Ordinal);

        _secrets.Write(("Dynamo__AcceptedClusterTokens__0", null));
        await Poll.ForValueAsync(() => node.Http.CallAsync("PUT /v1/key", put), reply => reply.Status == 400, "The clock is still valid.");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Secret_that_Kubernetes_swaps_through_a_symbolic_link_is_reloaded()
    {
        Needs.Unix("Kubernetes mounts secrets through symbolic links");
        Mount("..1", "old");
        File.CreateSymbolicLink(Path.Combine(_secrets.Path, "Dynamo__ApiToken"), "..data/Dynamo__ApiToken");
        await using var node = await StartAsync();
        using var renewed = As(node, "new");
        Assert.Equal(401, (await renewed.CallAsync("GET /v1/key")).Status);

        Directory.Delete(Path.Combine(_secrets.Path, "..data"));
        Mount("..2", "new");

        await Poll.ForValueAsync(() => renewed.CallAsync("GET /v1/key"), reply => reply.Status == 404, "The token is not reloaded.");

        void Mount(string version, string token)
        {
            Directory.CreateDirectory(Path.Combine(_secrets.Path, version));
            _secrets.Write(($"{version}/Dynamo__ApiToken", token));
            Directory.CreateSymbolicLink(Path.Combine(_secrets.Path, "..data"), version);
        }
    }

    private static HttpClient As(TestNode node, string token) =>
        new() { BaseAddress = node.Address, Timeout = TestTimeout.Max, DefaultRequestHeaders = { Authorization = new("Bearer", token) } };

    private async Task<TestNode> StartAsync()
    {
        var node = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = _secrets.Path, ["Dynamo:AllowAnonymous"] = "true" });
        await node.WaitUntilReadyAsync();
        return node;
    }
}
