using System.Text.Json;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>A cluster of three nodes and a portal, each in its own process, shared by the browser tests.</summary>
public sealed class PortalFixture : IAsyncLifetime
{
    /// <summary>The name of the xUnit collection that shares this fixture. Its tests run sequentially.</summary>
    public const string Name = "portal in a browser";

    private NodeCluster? _cluster;
    private PortalProcess? _portal;
    private PortalProcess? _portalWithTokens;
    private Tab? _sharedTab;

    public BrowserFixture Browser { get; } = new();

    public NodeCluster Cluster => _cluster!;

    public PortalProcess Portal => _portal!;

    public async ValueTask InitializeAsync()
    {
        // Start no cluster if Chromium is missing, because all tests of the collection are then skipped.
        if (Programs.Chromium is null)
        {
            return;
        }

        _cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Storage = "memory" });
        _portal = await PortalProcess.StartAsync(_cluster.Http, _cluster.Nodes, $"--AllowedHosts={BrowserFixture.HostName}");
    }

    /// <summary>Opens a portal page in a new tab of a shared browser context, which has the portal's assets cached.</summary>
    public async Task<Tab> OpenAsync(string path)
    {
        Needs.Chromium();
        _sharedTab ??= await Browser.OpenAsync(Portal.Address);
        return await _sharedTab.OpenNewTabAsync(path);
    }

    /// <summary>Returns a second portal that requires a token and trusts a reverse proxy on loopback. It is started on first use.</summary>
    public async Task<PortalProcess> GetPortalWithTokensAsync()
    {
        Needs.Chromium();
        return _portalWithTokens ??= await PortalProcess.StartAsync(
            Cluster.Http,
            Cluster.Nodes,
            "--Portal:Token=operators-secret",
            "--Portal:ViewerToken=viewers-secret",
            "--Portal:Proxies:0=127.0.0.1");
    }

    /// <summary>Creates a key through a node's HTTP API, bypassing the portal.</summary>
    public async Task CreateAsync(string key, object value)
    {
        using var response = await Cluster.Http.PostAsJsonAsync(new Uri(Cluster.Nodes[0].Address, $"/v1/{key}"), new { value });
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Creates a key with two siblings by writing twice with the same causal context, as concurrent clients would.</summary>
    public async Task CreateSiblingsAsync(string key)
    {
        var address = new Uri(Cluster.Nodes[1].Address, $"/v1/{key}?quorum=3");
        await CreateAsync(key, new { items = new[] { "milk" } });
        var clock = (await Cluster.Http.GetFromJsonAsync<JsonElement>(address)).GetProperty("clock").GetString();
        foreach (var item in new[] { "bread", "eggs" })
        {
            using var response = await Cluster.Http.PutAsJsonAsync(address, new { value = new { items = new[] { "milk", item } }, clock });
            response.EnsureSuccessStatusCode();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Browser.DisposeAsync();
        foreach (var portal in new[] { _portal, _portalWithTokens }.OfType<PortalProcess>())
        {
            await portal.DisposeAsync();
        }

        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    [CollectionDefinition(Name)]
    public sealed class Tests : ICollectionFixture<PortalFixture>;
}
