using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Rights;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live.Rights;

public sealed class ScopeTrackerTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _time = new();
    private readonly StubHandler _node;
    private readonly RightsReader _reader;
    private Func<string, HttpResponseMessage> _respond = _ => throw new HttpRequestException();
    private LiveCluster _cluster = null!;
    private ScopeTracker _tracker = null!;

    public ScopeTrackerTests()
    {
        _node = new(request => _respond(request.RequestUri!.AbsolutePath));
        _reader = new(_node, new PortalOptions(), _time);
    }

    public void Dispose()
    {
        _reader.Dispose();
        _node.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Portal_without_a_token_hides_nothing_of_a_cluster_without_clients()
    {
        Assert.Equal(KeyScope.All, await StartAsync(""));
        Assert.Equal(KeyScope.All, await RefreshAsync(hasClients: false));
        Assert.Empty(_node.Sent);
    }

    [Fact]
    public async Task Node_that_has_lost_its_clients_grants_a_token_no_keys()
    {
        Assert.Equal(KeyScope.Unknown, await StartAsync("token"));
        _respond = _ => new(HttpStatusCode.Unauthorized);

        Assert.Equal(KeyScope.None, await RefreshAsync(hasClients: false));
    }

    [Theory]
    [InlineData("", "token", true)]
    [InlineData("", "another token", false)]
    [InlineData("cart/", "token", false)]
    public async Task Restart_without_nodes_shows_keys_only_if_the_same_token_had_all_rights(string prefix, string token, bool showsAll)
    {
        await StartAsync("token");
        Grant(prefix);
        await RefreshAsync();
        _respond = _ => throw new HttpRequestException();

        Assert.Equal(showsAll ? KeyScope.All : KeyScope.Unknown, await StartAsync(token));
        Assert.Equal(showsAll ? KeyScope.All : KeyScope.Unknown, await RefreshAsync());
    }

    [Fact]
    public async Task Rights_outlast_a_failed_request_but_not_a_revocation_of_the_last_client()
    {
        await StartAsync("token");
        Grant("cart/");
        Assert.Equal(["cart/"], (await RefreshAsync()).Prefixes);

        _respond = _ => new(HttpStatusCode.BadGateway);
        Assert.Equal(["cart/"], (await RefreshAsync()).Prefixes);

        _respond = _ => new(HttpStatusCode.Unauthorized);
        Assert.Equal(KeyScope.None, await RefreshAsync(hasClients: false));
        await StartAsync("token");
        Assert.Equal(KeyScope.None, await RefreshAsync(hasClients: false));
    }

    [Theory]
    [InlineData(HttpStatusCode.Forbidden, KeyApi.ApiTokenClient, HttpStatusCode.OK, true, 0)]
    [InlineData(HttpStatusCode.NotFound, "backup", HttpStatusCode.OK, true, 1)]
    [InlineData(HttpStatusCode.Forbidden, "cart", HttpStatusCode.Forbidden, false, 1)]
    public async Task Blocked_rights_route_shows_keys_only_to_a_token_with_all_rights(
        HttpStatusCode rights, string client, HttpStatusCode list, bool showsAll, int lists)
    {
        await StartAsync("token");
        _respond = path => path switch
        {
            KeyApi.NodesPath => new() { Headers = { { KeyApi.ClientHeader, client } } },
            KeyApi.Path => new(list),
            _ => new(rights),
        };

        await RefreshAsync();

        Assert.Equal(showsAll ? KeyScope.All : KeyScope.Unknown, await RefreshAsync());
        Assert.Equal(lists, _node.Sent.Count(sent => sent.Contains(KeyApi.Path, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(HttpStatusCode.NotFound)]
    [InlineData(HttpStatusCode.Forbidden)]
    public async Task Node_that_cannot_state_the_rights_hides_all_keys_even_after_a_restart(HttpStatusCode status)
    {
        await StartAsync("token");
        Grant("");
        Assert.Equal(KeyScope.All, await RefreshAsync());

        _respond = _ => new(status);

        Assert.Equal(KeyScope.Unknown, await RefreshAsync());
        Assert.Equal(KeyScope.Unknown, await StartAsync("token"));
    }

    private void Grant(string prefix) => _respond = _ => StubHandler.Json($$"""{"read":["{{prefix}}"],"write":[]}""");

    private async Task<KeyScope> StartAsync(string token)
    {
        var options = new PortalOptions { ApiToken = token, DataDirectory = _folder.Path };
        var file = new RightsFile(options, _time, NullLogger<RightsFile>.Instance);
        _cluster = new();
        _tracker = new(new PortalTokens(options), _reader, file, _cluster);
        await _tracker.StartingAsync(CancellationToken.None);
        return _cluster.Current.Scope;
    }

    private async Task<KeyScope> RefreshAsync(bool hasClients = true)
    {
        await _tracker.RefreshAsync(new NodeAddress("node-1", new Uri("http://n1")), hasClients, CancellationToken.None);
        return _cluster.Current.Scope;
    }
}
