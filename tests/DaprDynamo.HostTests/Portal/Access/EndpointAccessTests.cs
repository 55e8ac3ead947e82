using System.Globalization;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>
/// Compares the callers that each endpoint admits with an expected table, also for alternative spellings of the path. When you add an
/// endpoint, list it under the callers that may use it. Each endpoint checks finer permissions itself; <see cref="OptionAccessTests"/>
/// and <c>RightsTableTests</c> cover those of the key API's options.
/// </summary>
public sealed class EndpointAccessTests(TestIdentityProvider provider) : IClassFixture<TestIdentityProvider>
{
    private static readonly (string, string) CrossOriginHeader = ("Origin", "http://127.0.0.1:1");

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Each_endpoint_of_a_portal_with_tokens_admits_only_the_expected_callers()
    {
        var port = LoopbackPorts.FindFreeRange(1);
        await using var portal = await PortalUnderTest.StartAsync(
            EndpointProbe.SkipEndpointExecution,
            "--Portal:Token=operators-secret",
            "--Portal:ViewerToken=viewers-secret",
            "--DAPR_HTTP_PORT=1",
            string.Create(CultureInfo.InvariantCulture, $"--APP_PORT={port}"));
        var viewer = ("Cookie", await SignInAndGetCookieAsync(portal, "viewers-secret"));
        var user = ("Cookie", await SignInAndGetCookieAsync(portal, "operators-secret"));
        var address = portal.Http.BaseAddress!;
        using var probe = new EndpointProbe();

        AssertTable(
            """
            operator
                POST /backups/changes, POST /v1, POST /v1/{key}
            operator, other page
                GET /admin/tokens
            stranger, viewer, operator
                POST /connection-check, POST /not-found, POST /sign-in
            stranger, viewer, operator, other page
                GET /docs/favicon.svg, GET /docs/scalar.aspnetcore.js, GET /docs/scalar.js, GET /not-found
                GET /sign-in, GET /{**path:file}, HEAD /not-found, HEAD /sign-in
                HEAD /{**path:file}, files
            stranger, viewer, operator, other page, sidecar
                GET /healthz/live, GET /healthz/ready, POST /healthz/live, POST /healthz/ready
            viewer, operator
                POST /, POST /_blazor/disconnect, POST /_blazor/initializers, POST /_blazor/negotiate
                POST /api, POST /charts, POST /cluster, POST /cluster/actions/restart
                POST /cluster/{NodeId}, POST /events, POST /hubs/cluster/negotiate, POST /keys
                POST /keys/import-export, POST /metrics, POST /sign-out, POST /traces
                POST /traces/{TraceId}, POST /workflows, POST /workflows/instance, socket /_blazor
                socket /_blazor/refresh, socket /hubs/cluster
            viewer, operator, other page
                GET /, GET /_blazor/disconnect, GET /_blazor/initializers, GET /_blazor/negotiate
                GET /_framework/opaque-redirect, GET /api, GET /audit.csv, GET /charts
                GET /cluster, GET /cluster/actions/restart, GET /cluster/{NodeId}, GET /docs/{documentName?}
                GET /downloads/{id}, GET /events, GET /hubs/cluster/negotiate, GET /keys
                GET /keys/import-export, GET /metrics, GET /openapi/{documentName}.json, GET /traces
                GET /traces/{TraceId}, GET /v1, GET /v1/{key}, GET /workflows
                GET /workflows/instance, HEAD /, HEAD /api, HEAD /charts
                HEAD /cluster, HEAD /cluster/actions/restart, HEAD /cluster/{NodeId}, HEAD /events
                HEAD /keys, HEAD /keys/import-export, HEAD /traces, HEAD /traces/{TraceId}
                HEAD /workflows, HEAD /workflows/instance
            """,
            await probe.ReadTableAsync(
                portal.Host,
                new Caller("stranger", address),
                new Caller("viewer", address, viewer),
                new Caller("operator", address, user),
                new Caller("other page", address, user, CrossOriginHeader),
                new Caller("sidecar", new UriBuilder(address) { Port = port }.Uri, user)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Each_endpoint_of_a_portal_with_single_sign_on_admits_only_the_expected_roles()
    {
        var port = LoopbackPorts.FindFreeRange(1);
        await using var portal = await PortalUnderTest.StartAsync(
            EndpointProbe.SkipEndpointExecution,
            [.. provider.PortalArguments, "--DAPR_HTTP_PORT=1", string.Create(CultureInfo.InvariantCulture, $"--APP_PORT={port}")]);
        var address = portal.Http.BaseAddress!;
        Caller[] callers =
        [
            new("stranger", address),
            new("monitor", address, await GetSingleSignOnCookieAsync(portal, TestIdentityProvider.Monitor)),
            new("viewer", address, await GetSingleSignOnCookieAsync(portal, TestIdentityProvider.Viewer)),
            new("operator", address, await GetSingleSignOnCookieAsync(portal, TestIdentityProvider.Operator)),
            new("sidecar", new UriBuilder(address) { Port = port }.Uri),
        ];
        using var probe = new EndpointProbe();

        AssertTable(
            """
            monitor, viewer, operator
                GET /, GET /_blazor/disconnect, GET /_blazor/initializers, GET /_blazor/negotiate
                GET /charts, GET /cluster, GET /cluster/{NodeId}, GET /events
                GET /hubs/cluster/negotiate, HEAD /, HEAD /charts, HEAD /cluster
                HEAD /cluster/{NodeId}, HEAD /events, POST /, POST /_blazor/disconnect
                POST /_blazor/initializers, POST /_blazor/negotiate, POST /charts, POST /cluster
                POST /cluster/{NodeId}, POST /events, POST /hubs/cluster/negotiate, POST /sign-out
                socket /_blazor, socket /_blazor/refresh, socket /hubs/cluster
            operator
                GET /admin/tokens, POST /backups/changes, POST /v1, POST /v1/{key}
            stranger, monitor, viewer, operator
                GET /docs/favicon.svg, GET /docs/scalar.aspnetcore.js, GET /docs/scalar.js, GET /not-found
                GET /sign-in, GET /sign-in/oidc, GET /{**path:file}, HEAD /not-found
                HEAD /sign-in, HEAD /{**path:file}, POST /connection-check, POST /not-found
                POST /sign-in, files
            stranger, monitor, viewer, operator, sidecar
                GET /healthz/live, GET /healthz/ready, POST /healthz/live, POST /healthz/ready
            viewer, operator
                GET /_framework/opaque-redirect, GET /api, GET /audit.csv, GET /cluster/actions/restart
                GET /docs/{documentName?}, GET /downloads/{id}, GET /keys, GET /keys/import-export
                GET /metrics, GET /openapi/{documentName}.json, GET /traces, GET /traces/{TraceId}
                GET /v1, GET /v1/{key}, GET /workflows, GET /workflows/instance
                HEAD /api, HEAD /cluster/actions/restart, HEAD /keys, HEAD /keys/import-export
                HEAD /traces, HEAD /traces/{TraceId}, HEAD /workflows, HEAD /workflows/instance
                POST /api, POST /cluster/actions/restart, POST /keys, POST /keys/import-export
                POST /metrics, POST /traces, POST /traces/{TraceId}, POST /workflows
                POST /workflows/instance
            """,
            await probe.ReadTableAsync(portal.Host, callers));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Each_endpoint_of_a_portal_without_tokens_admits_only_the_expected_callers()
    {
        var port = LoopbackPorts.FindFreeRange(1);
        await using var portal = await PortalUnderTest.StartAsync(
            EndpointProbe.SkipEndpointExecution, "--DAPR_HTTP_PORT=1", string.Create(CultureInfo.InvariantCulture, $"--APP_PORT={port}"));
        var address = portal.Http.BaseAddress!;
        using var probe = new EndpointProbe();

        AssertTable(
            """
            user
                POST /, POST /_blazor/disconnect, POST /_blazor/initializers, POST /_blazor/negotiate
                POST /api, POST /charts, POST /cluster, POST /cluster/actions/restart
                POST /cluster/{NodeId}, POST /connection-check, POST /events, POST /hubs/cluster/negotiate
                POST /keys, POST /keys/import-export, POST /metrics, POST /not-found
                POST /sign-in, POST /sign-out, POST /traces, POST /traces/{TraceId}
                POST /workflows, POST /workflows/instance, socket /_blazor, socket /_blazor/refresh
                socket /hubs/cluster
            user, other page
                GET /, GET /_blazor/disconnect, GET /_blazor/initializers, GET /_blazor/negotiate
                GET /_framework/opaque-redirect, GET /admin/tokens, GET /api, GET /audit.csv
                GET /charts, GET /cluster, GET /cluster/actions/restart, GET /cluster/{NodeId}
                GET /downloads/{id}, GET /events, GET /hubs/cluster/negotiate, GET /keys
                GET /keys/import-export, GET /metrics, GET /not-found, GET /sign-in
                GET /traces, GET /traces/{TraceId}, GET /workflows, GET /workflows/instance
                GET /{**path:file}, HEAD /, HEAD /api, HEAD /charts
                HEAD /cluster, HEAD /cluster/actions/restart, HEAD /cluster/{NodeId}, HEAD /events
                HEAD /keys, HEAD /keys/import-export, HEAD /not-found, HEAD /sign-in
                HEAD /traces, HEAD /traces/{TraceId}, HEAD /workflows, HEAD /workflows/instance
                HEAD /{**path:file}, files
            user, other page, other name, sidecar
                GET /healthz/live, GET /healthz/ready, POST /healthz/live, POST /healthz/ready
            user, other page, sidecar
                GET /docs/favicon.svg, GET /docs/scalar.aspnetcore.js, GET /docs/scalar.js, GET /docs/{documentName?}
                GET /openapi/{documentName}.json, GET /v1, GET /v1/{key}
            user, sidecar
                POST /backups/changes, POST /v1, POST /v1/{key}
            """,
            await probe.ReadTableAsync(
                portal.Host,
                new Caller("user", address),
                new Caller("other page", address, CrossOriginHeader),
                new Caller("other name", address, ("Host", "evil.example")),
                new Caller("sidecar", new UriBuilder(address) { Port = port }.Uri)));
    }

    [Fact]
    public async Task Each_endpoint_of_a_node_with_tokens_admits_only_the_expected_callers()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:ClusterToken"] = "members-secret",
            ["Dynamo:ApiToken"] = "clients-secret",
            ["Dynamo:Clients:team:Tokens:0"] = "teams-secret",
            ["Dynamo:Clients:team:Write:0"] = "*",
        });
        using var probe = new EndpointProbe();

        AssertTable(
            """
            client, team
                DELETE /v1, DELETE /v1/{key}, GET /nodes, GET /rights
                GET /v1, GET /v1/{key}, PATCH /v1/{key}, POST /backups
                POST /backups/changes, POST /v1, POST /v1/{key}, PUT /v1/{key}
            member
                DELETE /admin/indexes, GET /admin/diagnostics, GET /admin/indexes, GET /admin/keys
                GET /admin/lost-records, GET /admin/members, GET /admin/ok-to-stop, GET /admin/plan
                GET /admin/problems, GET /admin/relay/{id}/admin/{**path}, GET /admin/replica, GET /admin/ring
                GET /admin/stats, GET /admin/tokens, GET /metrics, GET /telemetry/events
                POST /admin/leave, POST /admin/leave/cancel, POST /admin/lost-records/acknowledge, POST /admin/members/{id}/remove
                POST /admin/rebalance, POST /admin/relay/{id}/admin/{**path}, POST /metrics, PUT /admin/indexes
            stranger, client, team, member
                GET /docs/favicon.svg, GET /docs/scalar.aspnetcore.js, GET /docs/scalar.js, GET /docs/{documentName?}
                GET /healthz/live, GET /healthz/ready, GET /openapi/{documentName}.json, GET /peer
                POST /healthz/live, POST /healthz/ready
            """,
            await probe.ReadTableAsync(
                node.Host,
                new Caller("stranger", node.Address),
                new Caller("client", node.Address, ("Authorization", "Bearer clients-secret")),
                new Caller("team", node.Address, ("Authorization", "Bearer teams-secret")),
                new Caller("member", node.Address, ("Authorization", "Bearer members-secret"))));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_without_tokens_allows_each_kind_of_caller_only_the_expected_endpoints()
    {
        await using var node = await TestNode.StartAsync();
        using var probe = new EndpointProbe();

        AssertTable(
            """
            user, other page, other name, sidecar
                GET /healthz/live, GET /healthz/ready, POST /healthz/live, POST /healthz/ready
            user, other page, sidecar
                GET /admin/diagnostics, GET /admin/indexes, GET /admin/keys, GET /admin/lost-records
                GET /admin/members, GET /admin/ok-to-stop, GET /admin/plan, GET /admin/problems
                GET /admin/relay/{id}/admin/{**path}, GET /admin/replica, GET /admin/ring, GET /admin/stats
                GET /admin/tokens, GET /docs/favicon.svg, GET /docs/scalar.aspnetcore.js, GET /docs/scalar.js
                GET /docs/{documentName?}, GET /metrics, GET /nodes, GET /openapi/{documentName}.json
                GET /peer, GET /rights, GET /telemetry/events, GET /v1
                GET /v1/{key}
            user, sidecar
                DELETE /admin/indexes, DELETE /v1, DELETE /v1/{key}, PATCH /v1/{key}
                POST /admin/leave, POST /admin/leave/cancel, POST /admin/lost-records/acknowledge, POST /admin/members/{id}/remove
                POST /admin/rebalance, POST /admin/relay/{id}/admin/{**path}, POST /backups, POST /backups/changes
                POST /metrics, POST /v1, POST /v1/{key}, PUT /admin/indexes
                PUT /v1/{key}
            """,
            await probe.ReadTableAsync(
                node.Host,
                new Caller("user", node.Address),
                new Caller("other page", node.Address, CrossOriginHeader),
                new Caller("other name", node.Address, ("Host", "evil.example")),
                new Caller("sidecar", node.Address, ("dapr-caller-app-id", "shop"))));
    }

    private static void AssertTable(string table, string actual) => Assert.True(table == actual, $"The table is now:\n{actual}");

    private static async Task<string> SignInAndGetCookieAsync(PortalUnderTest portal, string token)
    {
        using var signedIn = await portal.SignInAsync(token);
        var cookie = signedIn.Headers.GetValues("Set-Cookie")
            .Single(cookie => !cookie.Contains("forms", StringComparison.Ordinal))
            .Split(';')[0];
        portal.DeleteCookies();
        return cookie;
    }

    private static async Task<(string, string)> GetSingleSignOnCookieAsync(PortalUnderTest portal, string user)
    {
        await TestIdentityProvider.SignInAsync(portal, user);
        var header = ("Cookie", $"{portal.SignInCookie.Name}={portal.SignInCookie.Value}");
        portal.DeleteCookies();
        return header;
    }
}
