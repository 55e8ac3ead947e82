using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.HostTests.Node.Contract;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Hubs;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.AspNetCore.StaticAssets;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Rights;

/// <summary>
/// Gives two teams marked keys and values, and searches everything that a portal serves for the marks. Each test first uses a token with
/// all rights, which shows that the search finds both marks, and fills the history and the audit log.
/// </summary>
public sealed partial class TeamPortalTests : IAsyncLifetime
{
    private const string Own = "OWNMARK";
    private const string Foreign = "FOREIGNMARK";
    private const string BatchTrace = "11111111111111111111111111111111";
    private const string TransactionTrace = "22222222222222222222222222222222";

    // The portal makes this trace itself, so after a restart only its history has it.
    private const string StoredTrace = "33333333333333333333333333333333";

    private static readonly (string Folder, string Mark)[] Teams = [("billing/", Foreign), ("cart/", Own)];

    // A new page must be added here, with the URLs at which it shows keys or values.
    private static readonly Dictionary<string, Visit[]> Pages = new()
    {
        ["/"] = [new("/?heat=requests&key=billing/known", "node-1")],
        ["/api"] = [new("/api", "curl")],
        ["/charts"] = [new("/charts", $"cart/{Own}/hot", $"billing/{Foreign}/hot")],
        ["/cluster"] =
        [
            new("/cluster", $"cart/{Own}-lost", $"billing/{Foreign}-lost"),
            new("/cluster?tab=audit", $"cart/{Own}/proxied", $"billing/{Foreign}/proxied"),
        ],
        ["/cluster/actions/restart"] = [new("/cluster/actions/restart", "node-1")],
        ["/cluster/{NodeId}"] = [new("/cluster/node-1", "Recent warnings", $"{Foreign}-lost")],
        ["/events"] = [new("/events", "Events")],
        ["/keys"] =
        [
            new("/keys?tree=none", $"cart/{Own}/hot", $"billing/{Foreign}/hot"),
            new("/keys?search=MARK", $"cart/{Own}/hot", $"billing/{Foreign}/hot"),
            new("/keys?prefix=billing/", "Keys", Foreign),
            new("/keys?prefix=cart/&sizes=1", Own),
            new("/keys?sizes=1", Own, Foreign),
            new("/keys?prefix=billing/&sizes=1", "no Read right", Foreign) { IsDenied = true },
            new("/keys?key=cart/known", $"{Own} value"),
            new("/keys?key=cart/known&tab=replicas", "up to date"),
            new("/keys?key=billing/known", "no Read right", $"{Foreign} value") { IsDenied = true },
            new("/keys?key=billing/known&tab=replicas", "no Read right", "up to date") { IsDenied = true },
            new("/keys?key=billing/known&tab=history", "no Read right", "Latest requests") { IsDenied = true },
        ],
        ["/keys/import-export"] = [new("/keys/import-export", "Import")],
        ["/not-found"] = [new("/not-found", "<h1")],
        ["/sign-in"] = [],
        ["/traces"] = [new("/traces", Own, Foreign), new("/traces?failures=1", Own, Foreign), new("/traces?aborted=1", "transaction")],
        ["/traces/{TraceId}"] =
        [
            new($"/traces/{BatchTrace}", Own, Foreign),
            new($"/traces/{TransactionTrace}", Own, Foreign),
            new($"/traces/{StoredTrace}", "Error response", Foreign),
        ],
        ["/workflows"] = [new("/workflows", "Workflows")],
        ["/workflows/instance"] = [new("/workflows/instance?app=billing&id=known", "known")],
    };

    private readonly SecretsFolder _secrets = new();
    private readonly TempFolder _portalFolder = new();
    private readonly HttpClient _http = TestHttp.Create();
    private readonly TempFolder _nodeFolder = new();
    private readonly int _nodePort = LoopbackPorts.FindFreeRange(1);
    private TestNode _node = null!;
    private TestPortal? _portal;
    private List<ServiceDescriptor> _registrations = [];

    private TestPortal Portal => _portal!;

    private IEnumerable<RouteEndpoint> Endpoints =>
        ((IEndpointRouteBuilder)Portal.Host).DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>()
            .Where(endpoint => endpoint.Metadata.GetMetadata<StaticAssetDescriptor>() is null);

    public async ValueTask InitializeAsync()
    {
        GrantCart("cart/");
        await StartNodeAsync();
        await LoseRecordsAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopPortalAsync();
        await _node.DisposeAsync();
        _http.Dispose();
        _nodeFolder.Dispose();
        _portalFolder.Dispose();
        _secrets.Dispose();
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Portal_with_a_teams_token_shows_no_key_or_value_of_another_team()
    {
        await StartPortalAsync("secret-of-api");
        await PlantStoredTraceAsync();
        Assert.NotEmpty(await FindForeignMarkAsync(hasAllRights: true));

        await StartPortalAsync("secret-of-cart");

        AssertNone(await FindForeignMarkAsync(hasAllRights: false));
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Running_portal_hides_keys_when_its_rights_shrink_or_are_revoked()
    {
        GrantCart("*");
        await Poll.ForValueAsync(() => CallNodeAsync("cart", "GET /v1"), reply => reply.Status == 200, "The rights are not granted.");
        await StartPortalAsync("secret-of-cart");
        await PlantStoredTraceAsync();
        await PlantAsync();
        await using var openPage = Open("/keys?key=billing/known");
        await WaitForAsync(openPage, $"{Foreign} value");

        GrantCart("cart/");

        await WaitForAsync(openPage, "no Read right");
        await Poll.ForValueAsync(openPage.ReadAsync, page => !page.Contains(Foreign, StringComparison.Ordinal), "The page is unchanged.");
        AssertNone(await FindForeignMarkAsync(hasAllRights: false));

        await using var traces = Open("/traces");
        await WaitForAsync(traces, Own);
        _secrets.Write(("cart.json", null));
        await Poll.ForValueAsync(traces.ReadAsync, page => !page.Contains(Own, StringComparison.Ordinal), "The traces still name keys.");
    }

    [Theory]
    [InlineData("cart")]
    [InlineData("cart||")]
    [InlineData("cart||dapr.internal.default.cart.workflow||")]
    [Trait("Tier", "Release")]
    public async Task Teams_portal_finds_its_own_workflow_applications(string granted)
    {
        GrantCart(granted);
        foreach (var app in new[] { "billing", "cart" })
        {
            var key = Uri.EscapeDataString($"{app}||dapr.internal.default.{app}.workflow||order||metadata");
            Assert.Equal(201, (await CallNodeAsync("api", $"POST /v1/{key}", """{"value":1}""")).Status);
        }

        await Poll.ForValueAsync(
            () => CallNodeAsync("cart", "GET /rights"), reply => (string?)reply.Json["read"]![0] == granted, "The rights are unchanged.");
        await StartPortalAsync("secret-of-cart");
        var scanner = new WorkflowScanner(Portal.Host.Services.GetRequiredService<IStateSource>());

        var steps = await scanner.FindAppsAsync(appId: null, after: "", default).ToListAsync();

        Assert.Equal(["cart"], steps.Select(static step => step.App?.AppId));
        Assert.Empty(await scanner.FindAppsAsync(appId: null, after: "cas", default).ToListAsync());
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Teams_portal_finds_the_workflow_applications_of_all_its_prefixes()
    {
        _secrets.Write(("team.json", """{"Dynamo":{"Clients":{"team":{"Tokens":["secret-of-team"],"Read":["a||","orders/","z||"]}}}}"""));
        foreach (var app in new[] { "a", "z" })
        {
            var key = Uri.EscapeDataString($"{app}||dapr.internal.default.{app}.workflow||order||metadata");
            Assert.Equal(201, (await CallNodeAsync("api", $"POST /v1/{key}", """{"value":1}""")).Status);
        }

        await Poll.ForValueAsync(() => CallNodeAsync("team", "GET /rights"), reply => reply.Status == 200, "The client is unknown.");
        await StartPortalAsync("secret-of-team");
        var scanner = new WorkflowScanner(Portal.Host.Services.GetRequiredService<IStateSource>());

        var steps = await scanner.FindAppsAsync(appId: null, after: "", default).ToListAsync();

        Assert.Equal(["a", "z"], steps.Select(static step => step.App?.AppId).OfType<string>());
    }

    private static void AssertNone(List<string> findings) => Assert.True(findings.Count == 0, string.Join('\n', findings));

    private static async Task<string> WaitForAsync(InteractivePage page, params string?[] texts)
    {
        var shown = "";
        await Poll.UntilAsync(
            async () =>
            {
                shown = await page.ReadAsync();
                return !Missing().Any();
            },
            () => $"The page lacks '{string.Join("', '", Missing())}':\n{shown[(shown.LastIndexOf('>') + 1)..]}");
        return shown;

        IEnumerable<string> Missing() => texts.OfType<string>().Where(text => !shown.Contains(text, StringComparison.Ordinal));
    }

    private static string Parent(string traceId) => $"traceparent: 00-{traceId}-1111111111111111-01";

    [GeneratedRegex(@"\{\**(\w+)[^}]*\}")]
    private static partial Regex RouteParameter();

    private void GrantCart(string prefix) => _secrets.Write(
        ("cart.json", $$"""{ "Dynamo": { "Clients": { "cart": { "Tokens": ["secret-of-cart"], "Write": ["{{prefix}}"] } } } }"""));

    private InteractivePage Open(string url) => new(Portal.Host.Services, _registrations, url);

    private Task<Reply> CallNodeAsync(string caller, string line, string? body = null, params string[] headers) =>
        CallAsync(_node.Address, caller, line, body, headers);

    private Task<Reply> CallPortalAsync(string? caller, string line, string? body = null, params string[] headers) =>
        CallAsync(Portal.Address, caller, line, body, headers);

    private Task<Reply> CallAsync(Uri host, string? caller, string line, string? body, string[] headers) => _http.CallAsync(
        line.Replace(" /", $" {host}", StringComparison.Ordinal),
        body,
        caller is null ? headers : [.. headers, $"Authorization: Bearer secret-of-{caller}"]);

    private async Task StartNodeAsync()
    {
        _node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:NodeId"] = "node-1",
            ["Dynamo:DataDirectory"] = _nodeFolder.Path,
            ["urls"] = $"http://127.0.0.1:{_nodePort}",
            ["Dynamo:Storage"] = "Sqlite",
            ["Dynamo:SecretsPath"] = _secrets.Path,
            ["Dynamo:ApiToken"] = "secret-of-api",
            ["Dynamo:ClusterToken"] = "secret-of-cluster",
            ["Dynamo:Clients:all:Tokens:0"] = "secret-of-all",
            ["Dynamo:Clients:all:Write:0"] = "*",
            ["Dynamo:Clients:billing:Tokens:0"] = "secret-of-billing",
            ["Dynamo:Clients:billing:Write:0"] = "billing/",
            ["Dynamo:Clients:billing:Read:0"] = $"ledger/{Foreign}",
        });
        await _node.WaitUntilReadyAsync();
    }

    private async Task StartPortalAsync(string apiToken)
    {
        await StopPortalAsync();
        _portal = await TestPortal.StartAsync(
            [
                $"--Portal:Nodes:0={_node.Address}", $"--Portal:ApiToken={apiToken}", "--Portal:ClusterToken=secret-of-cluster",
                "--Portal:Token=secret-of-operator",
            ],
            _portalFolder,
            services => _registrations = [.. services]);
        await _portal.WaitUntilReadyAsync();
    }

    private async Task StopPortalAsync()
    {
        await (_portal?.DisposeAsync() ?? ValueTask.CompletedTask);
        _portal = null;
    }

    /// <summary>Corrupts a record of each team, which the node then lists as lost, and names in a warning.</summary>
    private async Task LoseRecordsAsync()
    {
        foreach (var (folder, mark) in Teams)
        {
            Assert.Equal(201, (await CallNodeAsync("api", $"POST /v1/{folder}{mark}-lost", """{"value":"precious"}""")).Status);
        }

        var path = Path.Combine(_nodeFolder.Path, "store.db");
        await _node.DisposeAsync();
        var bytes = await File.ReadAllBytesAsync(path);
        while (bytes.AsSpan().IndexOf("precious"u8) is >= 0 and var at)
        {
            bytes[at] ^= 1;
        }

        await File.WriteAllBytesAsync(path, bytes);
        await StartNodeAsync();

        // A read finds the corruption at once. The scrubber pauses on a busy machine.
        await Task.WhenAll(Teams.Select(team => CallNodeAsync("api", $"GET /v1/{team.Folder}{team.Mark}-lost")));
        await Poll.ForValueAsync(
            () => CallNodeAsync("cluster", "GET /admin/lost-records"), reply => (int)reply.Json["total"]! == 2, "No records are lost.");
    }

    private async Task PlantStoredTraceAsync()
    {
        Assert.Equal(401, (await CallPortalAsync(caller: null, $"GET /v1/billing/{Foreign}/stored", null, Parent(StoredTrace))).Status);
    }

    /// <summary>Makes each team's keys hot, contended, batched, transacted, denied and audited.</summary>
    private async Task PlantAsync()
    {
        foreach (var (folder, mark) in Teams)
        {
            var (team, key, value) = (folder.TrimEnd('/'), $"/v1/{folder}{mark}", $$"""{"value":"{{mark}} value"}""");
            Assert.InRange((await CallNodeAsync(team, $"PUT /v1/{folder}known?overwrite=true", value)).Status, 200, 201);
            Assert.InRange((await CallNodeAsync(team, $"PUT {key}/hot?overwrite=true", value)).Status, 200, 201);
            Assert.Equal(412, (await CallNodeAsync(team, $"PUT {key}/hot", value, "If-None-Match: *")).Status);
            Assert.Equal(200, (await CallNodeAsync(team, $"GET /v1?prefix={folder}{mark}")).Status);
            Assert.Equal(401, (await CallNodeAsync("nobody", $"GET {key}/denied")).Status);
            Assert.Equal(400, (await CallNodeAsync(team, $"GET {key}/invalid?{mark}=1&quorum={mark}")).Status);
            Assert.InRange((await CallPortalAsync(team, $"PUT {key}/proxied?overwrite=true", value)).Status, 200, 201);
            Assert.Equal(200, (await CallPortalAsync(team, $"GET {key}/proxied?ttl=600")).Status);
            Assert.Equal(200, (await CallPortalAsync(team, $"GET /v1?prefix={folder}{mark}&values=true")).Status);
            Assert.Equal(200, (await CallPortalAsync(team, $"DELETE /v1?prefix={folder}{mark}/none")).Status);
            Assert.Equal(400, (await CallPortalAsync("all", $"DELETE /v1?prefix=cart/none&after={folder}{mark}")).Status);
            var batch = $$"""{"operations":[{"put":"{{folder}}{{mark}}/batched","overwrite":true,"value":1}]}""";
            Assert.Equal(200, (await CallPortalAsync(team, "POST /v1", batch)).Status);
            Assert.Equal(401, (await CallPortalAsync(caller: null, $"GET {key}/anonymous")).Status);
        }

        const string Batch = $$"""{"operations":[{"get":"billing/{{Foreign}}/hot"},{"get":"cart/{{Own}}/hot"}]}""";
        const string Transaction = $$"""
            {"atomic":true,"operations":[{"check":"billing/{{Foreign}}/hot","ifNoneMatch":"*"},{"put":"cart/{{Own}}/hot","value":1}]}
            """;
        Assert.Equal(200, (await CallNodeAsync("api", "POST /v1", Batch, Parent(BatchTrace))).Status);
        Assert.Equal(412, (await CallNodeAsync("api", "POST /v1", Transaction, Parent(TransactionTrace))).Status);
    }

    /// <summary>Plants the keys, visits everything, and describes each place that has the other team's mark.</summary>
    private async Task<List<string>> FindForeignMarkAsync(bool hasAllRights)
    {
        List<(string Place, string Content)> seen =
        [
            .. await ReadHubAsync(hasAllRights),
            .. await ReadPagesAsync(hasAllRights),
            .. await ReadRoutesAsync(hasAllRights),
            .. await ReadSearchAndPastAsync(),
        ];
        return
        [
            .. from each in seen
               let at = each.Content.IndexOf(Foreign, StringComparison.Ordinal)
               where at >= 0
               select $"{each.Place}: {each.Content[Math.Max(0, at - 60)..at]}{Foreign}",
        ];
    }

    private async Task<List<(string, string)>> ReadHubAsync(bool hasAllRights)
    {
        var hubs = Endpoints.Select(endpoint => endpoint.Metadata.GetMetadata<HubMetadata>()?.HubType).OfType<Type>().Distinct();
        var methods = Assert.Single(hubs, hub => hub.Assembly == typeof(ClusterHub).Assembly)
            .GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly).Where(method => !method.IsVirtual);
        await using var hub = new HubConnectionBuilder()
            .WithUrl(new Uri(Portal.Address, ClusterHubEndpoint.Path), http => http.Headers["Authorization"] = "Bearer secret-of-operator")
            .Build();
        var received = new ConcurrentQueue<(string Name, string Json)>();
        var messages = typeof(IClusterHubClient).GetMethods();
        foreach (var message in messages)
        {
            hub.On(message.Name, [.. message.GetParameters().Select(_ => typeof(JsonElement))], arguments =>
            {
                received.Enqueue((message.Name, JsonSerializer.Serialize(arguments)));
                return Task.CompletedTask;
            });
        }

        await hub.StartAsync();
        foreach (var method in methods.OrderBy(method => method.Name == nameof(ClusterHub.Watch)))
        {
            foreach (var group in ClusterHubGroups.All)
            {
                received.Enqueue((method.Name, JsonSerializer.Serialize(await hub.InvokeAsync<object?>(method.Name, group))));
            }
        }

        await PlantAsync();
        await CallNodeAsync("cart", $"GET /v1/cart/{Own}/last");
        await Poll.UntilAsync(
            () => messages.All(message => received.Any(each => each.Name == message.Name)) && Has($"{Own}/last"),
            () => $"Received: {string.Join(", ", received.Select(each => each.Name).Distinct())}");
        Assert.True(!hasAllRights || Has(Foreign));
        return [.. received];

        bool Has(string text) => received.Any(each => each.Json.Contains(text, StringComparison.Ordinal));
    }

    private async Task<List<(string, string)>> ReadPagesAsync(bool hasAllRights)
    {
        var routes = Endpoints.Where(endpoint => endpoint.Metadata.GetMetadata<ComponentTypeMetadata>() is not null);
        Assert.Equal(routes.Select(route => route.RoutePattern.RawText).Order(), Pages.Keys.Order());
        List<(string, string)> seen = [];
        foreach (var visit in Pages.Values.SelectMany(visits => visits))
        {
            await using var page = Open(visit.Url);
            var shown = await WaitForAsync(
                page, hasAllRights && visit.IsDenied ? null : visit.Shown, hasAllRights ? visit.ShownWithAllRights : null);
            Assert.DoesNotContain("Something went wrong", shown, StringComparison.Ordinal);
            seen.Add((visit.Url, shown));
            seen.Add(($"{visit.Url}, prerendered", (await CallPortalAsync("operator", $"GET {visit.Url}")).Text));
        }

        return seen;
    }

    private async Task<List<(string, string)>> ReadRoutesAsync(bool hasAllRights)
    {
        List<(string, string)> seen = [];
        foreach (var line in new[] { "GET /audit.csv", "GET /v1?prefix=cart/&values=true", "GET /v1/cart/known" })
        {
            var reply = await CallPortalAsync("operator", line);
            Assert.Contains(Own, reply.Text, StringComparison.Ordinal);
            seen.Add((line, reply.Text));
        }

        // With all rights, a request that is not a read could destroy what was planted.
        var lines =
            from endpoint in Endpoints
            from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods is [_, ..] named ? named : ["GET", "POST"]
            where method == "GET" || !hasAllRights
            from argument in (string[])["billing/known", "v1"]
            select $"{method} /{RouteParameter().Replace(endpoint.RoutePattern.RawText!.TrimStart('/'), argument)}";
        foreach (var line in lines.Distinct())
        {
            seen.Add((line, (await CallPortalAsync("operator", line)).Text));
        }

        return seen;
    }

    /// <summary>Reads what a page loads only when the user types into the search box, or moves the time slider.</summary>
    private async Task<List<(string, string)>> ReadSearchAndPastAsync()
    {
        var search = Portal.Host.Services.GetRequiredService<PortalSearch>();
        var found = string.Join(' ', [.. await search.FindAsync("cart", true, default), .. await search.FindAsync("bill", true, default)]);
        Assert.Contains(Own, found, StringComparison.Ordinal);

        var history = Portal.Host.Services.GetRequiredService<PortalHistory>();
        List<(string, string)> seen = [("search", found)];
        for (var at = history.Oldest!.Value; at < DateTimeOffset.UtcNow; at += TimeSpan.FromSeconds(2))
        {
            var past = await history.ReadSnapshotAsync(at, default);
            seen.Add(("past snapshot", JsonSerializer.Serialize(past, HistoryJson.Options)));
        }

        return seen;
    }

    /// <param name="Shown">A text that shows that the page has loaded what the team may see.</param>
    /// <param name="ShownWithAllRights">A text that shows that the page would have the other team's data.</param>
    private sealed record Visit(string Url, string Shown, string? ShownWithAllRights = null)
    {
        /// <summary>Whether <see cref="Shown"/> is a denial, which a portal with all rights does not get.</summary>
        internal bool IsDenied { get; init; }
    }
}
