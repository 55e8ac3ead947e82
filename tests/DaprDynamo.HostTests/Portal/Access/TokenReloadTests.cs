using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Node.Contract;
using DaprDynamo.Portal.Access;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>How a running portal follows edits of its own tokens, and of the nodes' clients.</summary>
public sealed class TokenReloadTests : IAsyncLifetime
{
    private readonly SecretsFolder _secrets = new(
        ("Dynamo__ApiToken", "api"), ("Dynamo__Clients__cart__Tokens__0", "cart"), ("Dynamo__Clients__cart__Write__0", "*"),
        ("Dynamo__Clients__other__Tokens__0", "other"), ("Portal__ApiToken", "api"));

    private TestNode _node = null!;
    private TestPortal? _portal;

    public async ValueTask InitializeAsync()
    {
        _node = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = _secrets.Path, ["Dynamo:AllowAnonymous"] = "true" });
        await _node.WaitUntilReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await (_portal?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _node.DisposeAsync();
        _secrets.Dispose();
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Revoking_a_portal_token_or_a_client_ends_its_watches()
    {
        _secrets.Write(("Portal__Token", "new"), ("Portal__AcceptedTokens__0", "old"));
        await StartPortalAsync();
        using var old = As("old");
        using var client = As("cart");
        using var oldStream = await WatchResponse.OpenAsync(old);
        using var clientStream = await WatchResponse.OpenAsync(client);
        Assert.All([oldStream, clientStream], stream => Assert.True(stream.Message.IsSuccessStatusCode));

        _secrets.Write(("Portal__AcceptedTokens__0", null), ("Dynamo__Clients__cart__Tokens__0", null));

        await oldStream.ReadToEndAsync();
        await clientStream.ReadToEndAsync();
        Assert.Equal(401, (await old.CallAsync("GET /v1/key")).Status);
        Assert.Equal(401, (await client.CallAsync("GET /v1/key")).Status);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Deleted_operator_token_does_not_open_the_portal()
    {
        _secrets.Write(("Portal__Token", "old"));
        var portal = await StartPortalAsync();
        using var old = As("old");

        _secrets.Write(("Portal__Token", null));

        await Poll.UntilAsync(() => portal.Output(100).Contains("needs a restart", StringComparison.Ordinal), () => portal.Output(100));
        Assert.Equal(404, (await old.CallAsync("GET /v1/key")).Status);
    }

    [Theory]
    [InlineData("--Portal:ReadOnly=false", "other", "Connection: Authorization", 403)]
    [InlineData("--Portal:Token=operator", "other", "Connection: Authorization", 403)]
    [InlineData("--Portal:Token=operator", "cart", "User-Agent: Gecko", 201)]
    [InlineData("--Portal:ReadOnly=false", "revoked", "Accept: */*", 401)]
    [InlineData("--Portal:ReadOnly=false", "api", "Accept: */*", 201)]
    [InlineData("--Portal:ReadOnly=true", "cart", "Accept: */*", 403)]
    [Trait("Tier", "CI")]
    public async Task Client_never_gets_the_rights_of_the_portal(string setting, string token, string header, int status)
    {
        await StartPortalAsync(setting);
        using var http = As(token);

        Assert.Equal(status, (await http.CallAsync("POST /v1/key", """{"value":1}""", header)).Status);
    }

    [Theory]
    [InlineData("--Portal:ReadOnly=false")]
    [InlineData("--Portal:Token=operator")]
    [Trait("Tier", "CI")]
    public async Task Token_of_a_client_in_a_browser_with_an_unrelated_cookie_is_kept(string setting)
    {
        var token = new string('x', 32);
        _secrets.Write(("Dynamo__Clients__other__Tokens__0", token));
        await StartPortalAsync(setting);
        using var http = As(token);

        await Poll.ForValueAsync(
            () => _node.Http.CallAsync("GET /nodes", null, $"Authorization: Bearer {token}"), reply => reply.Status == 200, "No reload.");
        var reply = await http.CallAsync("GET /v1/key", null, "User-Agent: Gecko", "Sec-Fetch-Site: cross-site", "Cookie: balancer=1");

        Assert.Equal(ProblemTypes.MissingRight, reply["type"]);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Discovery_request_of_a_client_is_not_a_wrong_guess()
    {
        var portal = await StartPortalAsync("--Portal:Token=operator");
        using var http = As("cart");

        for (var i = 0; i < 6; i++)
        {
            Assert.Equal(404, (await http.CallAsync("GET /nodes")).Status);
        }

        Assert.Equal(TimeSpan.Zero, portal.Host.Services.GetRequiredService<SignInThrottle>().GetDelay("127.0.0.1"));
    }

    [Fact]
    public async Task Client_is_told_to_retry_if_the_portal_has_not_reached_a_node_yet()
    {
        _portal = await TestPortal.StartAsync([$"--Portal:SecretsPath={_secrets.Path}", "--Portal:Token=operator"]);
        using var http = As("cart");

        Assert.Equal(503, (await http.CallAsync("GET /v1/key")).Status);
    }

    private HttpClient As(string token) => new()
    {
        BaseAddress = _portal!.Address,
        Timeout = TestTimeout.Max,
        DefaultRequestHeaders = { Authorization = new("Bearer", token) },
    };

    private async Task<TestPortal> StartPortalAsync(params string[] settings)
    {
        _portal = await TestPortal.StartAsync(
            [$"--Portal:Nodes:0={_node.Address}", $"--Portal:SecretsPath={_secrets.Path}", "--Portal:AllowAnonymous=true", .. settings]);
        await _portal.WaitUntilReadyAsync();
        return _portal;
    }
}
