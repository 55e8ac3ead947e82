using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Testing;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Testing;

public sealed class UseDaprDynamoTests : IAsyncLifetime
{
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(new());
    private DaprDynamoTestCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await PatientCluster.StartAsync(nodeCount: 1);
        _builder.Services.AddLongConnectTimeout().ConfigureAll<DaprDynamoClientOptions>(PatientCluster.SetTimeout);
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_kind_of_registration_reaches_the_cluster(bool isCalledFirst)
    {
        await _cluster.CreatePatientClient().OverwriteAsync("key", 7);
        _ = isCalledFirst ? _builder.Services.UseDaprDynamo(_cluster) : null;
        _builder.AddDaprDynamoClient("missing");
        _builder.AddKeyedDaprDynamoClient("alsoMissing");
        _builder.Services.AddKeyedDaprDynamoClient("address", options => options.BaseAddress = new Uri("http://store.invalid"));
        _builder.Services.AddKeyedDaprDynamoClient("nodes", options => options.Nodes = ["http://store.invalid"]);
        _builder.Services.AddKeyedDaprDynamoClient("dapr", options => options.UseDapr("store"));
        _ = isCalledFirst ? null : _builder.Services.UseDaprDynamo(_cluster);
        using var host = _builder.Build();

        foreach (var key in (string?[])[null, "alsoMissing", "address", "nodes", "dapr"])
        {
            var options = host.Services.GetRequiredService<IOptionsMonitor<DaprDynamoClientOptions>>().Get(key);
            Assert.Equal(_cluster.Nodes[0].Address, Assert.Single(options.ConfiguredNodes).Uri);
            Assert.False(options.UsesDapr);
            Assert.Equal(7, (await host.Services.GetRequiredKeyedService<IDaprDynamoClient>(key).GetAsync<int>("key")).Value);
        }

        Assert.Same(_cluster.Time, host.Services.GetRequiredService<TimeProvider>());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Keyed_client_can_have_a_cluster_of_its_own()
    {
        await using var archive = await PatientCluster.StartAsync(nodeCount: 1);
        await archive.CreatePatientClient().OverwriteAsync("key", 7);
        _builder.AddDaprDynamoClient("store");
        _builder.AddKeyedDaprDynamoClient("archive");
        _builder.Services.UseDaprDynamo(archive, "archive").UseDaprDynamo(_cluster);
        using var host = _builder.Build();

        Assert.True((await host.Services.GetRequiredKeyedService<IDaprDynamoClient>("archive").GetAsync<int>("key")).Exists);
        Assert.False((await host.Services.GetRequiredService<IDaprDynamoClient>().GetAsync<int>("key")).Exists);
    }

    [Theory]
    [InlineData("archiv")]
    [InlineData("store")]
    public void No_client_resolves_if_the_key_matches_no_keyed_client(string key)
    {
        _builder.Configuration["ConnectionStrings:store"] = _cluster.ConnectionString;
        _builder.AddDaprDynamoClient("store");
        _builder.AddKeyedDaprDynamoClient("archive");
        using var services = _builder.Services.UseDaprDynamo(_cluster, key).BuildServiceProvider();

        Assert.All((string?[])[null, "archive"], registered => Assert.Contains(
            $"'{key}'",
            Assert.Throws<InvalidOperationException>(() => services.GetRequiredKeyedService<IDaprDynamoClient>(registered)).Message,
            StringComparison.Ordinal));
    }

    [Fact]
    public async Task Host_does_not_start_if_the_key_matches_no_keyed_client()
    {
        _builder.Services.UseDaprDynamo(_cluster, "store");
        using var host = _builder.Build();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("'store'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Host_starts_if_the_keyed_client_is_registered_later()
    {
        _builder.Services.UseDaprDynamo(_cluster, "archive");
        _builder.AddKeyedDaprDynamoClient("archive");
        using var host = _builder.Build();

        await host.StartAsync();

        Assert.True((await host.Services.GetRequiredKeyedService<IDaprDynamoClient>("archive").CreateAsync("key", 7)).Created);
        await host.StopAsync();
    }

    [Fact]
    public async Task Connection_string_reaches_the_cluster()
    {
        _builder.Configuration["ConnectionStrings:store"] = _cluster.ConnectionString;
        _builder.AddDaprDynamoClient("store");
        using var host = _builder.Build();

        Assert.True((await host.Services.GetRequiredService<IDaprDynamoClient>().CreateAsync("key", 7)).Created);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("archive", null)]
    [InlineData("archive", "archive")]
    public async Task Only_redirected_clients_bypass_the_proxy(string? key, string? redirectedKey)
    {
        var proxy = new ObservedProxy();
        _builder.Services.UseDaprDynamo(_cluster, redirectedKey);
        _builder.Services.ConfigureHttpClientDefaults(http => http.UseSocketsHttpHandler((handler, _) => handler.Proxy = proxy));
        _builder.AddDaprDynamoClient("store");
        _builder.AddKeyedDaprDynamoClient("archive");
        using var host = _builder.Build();

        await host.Services.GetRequiredKeyedService<IDaprDynamoClient>(key).OverwriteAsync("key", 7);
        Assert.False(proxy.WasConsulted);

        using var other = host.Services.GetRequiredService<IHttpClientFactory>().CreateClient("other");
        using var response = await other.GetAsync(_cluster.Nodes[0].Address);
        Assert.True(proxy.WasConsulted);
    }

    [Fact]
    public void Application_keeps_its_own_time_provider()
    {
        var own = new FakeTimeProvider();
        _builder.Services.AddSingleton<TimeProvider>(own).UseDaprDynamo(_cluster);
        using var host = _builder.Build();

        Assert.Same(own, host.Services.GetRequiredService<TimeProvider>());
    }

    // The cluster's clock ends the sliding expiration, and the application's clock the absolute one.
    [Fact]
    public async Task Cache_entries_follow_the_advanced_time()
    {
        _builder.AddDaprDynamoClient("store");
        _builder.Services.AddDaprDynamoCache().UseDaprDynamo(_cluster);
        using var host = _builder.Build();
        var cache = host.Services.GetRequiredService<IDistributedCache>();
        var lifetime = new DistributedCacheEntryOptions
        {
            SlidingExpiration = TimeSpan.FromMinutes(20),
            AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(40),
        };
        await cache.SetStringAsync("used", "a", lifetime);
        await cache.SetStringAsync("idle", "b", lifetime);

        await _cluster.AdvanceTimeAsync(TimeSpan.FromMinutes(15));
        await cache.RefreshAsync("used");
        await _cluster.AdvanceTimeAsync(TimeSpan.FromMinutes(15));
        Assert.Equal(("a", null), (await cache.GetStringAsync("used"), await cache.GetStringAsync("idle")));

        await _cluster.AdvanceTimeAsync(TimeSpan.FromMinutes(15));
        Assert.Null(await cache.GetStringAsync("used"));
    }

    private sealed class ObservedProxy : IWebProxy
    {
        public ICredentials? Credentials { get; set; }

        internal bool WasConsulted { get; private set; }

        public Uri? GetProxy(Uri destination)
        {
            WasConsulted = true;
            return null;
        }

        public bool IsBypassed(Uri host) => false;
    }
}
