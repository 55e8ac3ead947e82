using DaprDynamo.HostTests.Node.Contract;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>How a running portal follows edits of its own tokens, and of the nodes' clients.</summary>
public sealed class TokenReloadTests : IAsyncLifetime, IDisposable
{
    private readonly SecretsFolder _secrets = new(
        ("Dynamo__ApiToken", "api"), ("Dynamo__Clients__cart__Tokens__0", "cart"), ("Dynamo__Clients__cart__Write__0", "*"),
        ("Dynamo__Clients__other__Tokens__0", "other"), ("Portal__ApiToken", "api"));

    private TestNode _node = null!;
    private TestPortal? _portal;

    public async Task InitializeAsync()
    {
        _node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = _secrets.Path });
        await _node.WaitUntilReadyAsync();
    }

    public async Task DisposeAsync()
    {
        await (_portal?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _node.DisposeAsync();
    }

    public void Dispose() => _secrets.Dispose();

    [Fact]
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
    public async Task Emptied_operator_token_does_not_open_the_portal()
    {
        _secrets.Write(("Portal__Token", "old"));
        var portal = await StartPortalAsync();
        using var old = As("old");

        _secrets.Write(("Portal__Token", ""));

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
    public async Task Client_never_gets_the_rights_of_the_portal(string setting, string token, string header, int status)
    {
        await StartPortalAsync(setting);
        using var http = As(token);

        Assert.Equal(status, (await http.CallAsync("POST /v1/key", """{"value":1}""", header)).Status);
    }

    private HttpClient As(string token) =>
        new() { BaseAddress = _portal!.Address, Timeout = TestTimeout.Max, DefaultRequestHeaders = { Authorization = new("Bearer", token) } };

    private async Task<TestPortal> StartPortalAsync(params string[] settings)
    {
        _portal = await TestPortal.StartAsync(
            [$"--Portal:Nodes:0={_node.Address}", $"--Portal:SecretsPath={_secrets.Path}", "--Portal:NodeTimeoutMs=60000", .. settings]);
        await _portal.WaitUntilReadyAsync();
        return _portal;
    }
}
