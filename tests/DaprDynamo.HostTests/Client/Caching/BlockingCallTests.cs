using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Xml.Linq;
using DaprDynamo.Client;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.HostTests.Client.Caching;

/// <summary>The synchronous methods, which must not wait for a pool thread, and must otherwise behave like the asynchronous ones.</summary>
public sealed class BlockingCallTests(CacheStore store) : IClassFixture<CacheStore>
{
    [Fact]
    public async Task Responses_pass_the_handlers_of_the_application_without_a_pool_thread()
    {
        var isPoolThread = new ConcurrentQueue<bool>();
        var application = Application(http => http.AddHttpMessageHandler(
            () => new ObservingHandler(onResponse: () => isPoolThread.Enqueue(Thread.CurrentThread.IsThreadPoolThread))));
        var cache = application.GetRequiredService<IDistributedCache>();
        var keys = application.GetRequiredService<IOptions<KeyManagementOptions>>().Value.XmlRepository!;

        await RunOnOwnThreadAsync(() =>
        {
            cache.Set("session", new byte[500_000]);
            Assert.Equal(500_000, cache.Get("session")!.Length);
            cache.Refresh("session");
            cache.Remove("session");
            keys.StoreElement(new XElement("key"), "name");
            Assert.Single(keys.GetAllElements());
        });

        // The first request asks for the cluster time.
        Assert.Equal(Enumerable.Repeat(false, 8), isPoolThread);
    }

    [Fact]
    public async Task Blocking_calls_have_their_own_connections_with_the_settings_of_the_application()
    {
        var opened = 0;
        var cache = Application(http => http.UseSocketsHttpHandler((sockets, _) => sockets.PlaintextStreamFilter = (connection, _) =>
        {
            Interlocked.Increment(ref opened);
            return new(connection.PlaintextStream);
        })).GetRequiredService<IDistributedCache>();

        await cache.SetAsync("mixed", [1]);
        await RunOnOwnThreadAsync(() => Assert.Equal([1], cache.Get("mixed")));

        Assert.Equal(2, opened);
    }

    [Fact]
    public async Task Shared_primary_handler_that_is_in_use_is_accepted()
    {
        using var shared = new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromMinutes(1) };
        var application = store.Application(services => services.AddDaprDynamoCache()
            .ConfigureHttpClientDefaults(http => http.ConfigurePrimaryHttpMessageHandler(() => shared)));
        using var other = application.GetRequiredService<IHttpClientFactory>().CreateClient("other");
        using var response = await other.GetAsync(store.Address);
        var cache = application.GetRequiredService<IDistributedCache>();

        await cache.SetAsync("shared", [1]);

        await RunOnOwnThreadAsync(() => Assert.Equal([1], cache.Get("shared")));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Blocking_call_is_hedged_if_a_node_never_responds()
    {
        await store.Cache().SetAsync("hedged", [1]);
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        var application = store.Application(services => services
            .AddDaprDynamoCache(options => options.ClientKey = "two")
            .AddKeyedDaprDynamoClient("two", options =>
            {
                options.Nodes = [$"http://{frozen.LocalEndpoint}", store.Address.ToString()];
                options.TimeoutMs = 600_000;
            }));

        await RunOnOwnThreadAsync(() => Assert.Equal([1], application.GetRequiredService<IDistributedCache>().Get("hedged")));
    }

    [Fact]
    public async Task Refused_connection_is_reported_as_never_sent()
    {
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var cache = store.Application(services => services
            .AddDaprDynamoCache(options => options.ClientKey = "dead")
            .AddKeyedDaprDynamoClient("dead", options => options.BaseAddress = new Uri($"http://{closed.LocalEndPoint}")))
            .GetRequiredService<IDistributedCache>();

        await RunOnOwnThreadAsync(() => Assert.True(Assert.Throws<DaprDynamoUnavailableException>(() => cache.Set("a", [1])).WasNeverSent));
    }

    [Fact]
    public Task Handler_that_blocks_on_its_request_does_not_deadlock() =>
        AssertRoundTripAsync(static http => http.AddHttpMessageHandler(static () => new BlockingHandler()));

    [Fact]
    public Task Request_that_a_handler_changes_to_HTTP_2_is_sent() => AssertRoundTripAsync(static http =>
        http.AddHttpMessageHandler(static () => new ObservingHandler(static request => request.Version = HttpVersion.Version20)));

    [Fact]
    public async Task Primary_handler_that_overrides_only_SendAsync_is_not_skipped()
    {
        var requests = new ConcurrentQueue<HttpMethod>();

        await AssertRoundTripAsync(http => http.ConfigurePrimaryHttpMessageHandler(
            () => new ObservingHandler(request => requests.Enqueue(request.Method)) { InnerHandler = new SocketsHttpHandler() }));

        Assert.Equal([HttpMethod.Get, HttpMethod.Put, HttpMethod.Get], requests);
    }

    private static Task RunOnOwnThreadAsync(Action action) => Task.Factory
        .StartNew(action, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
        .WithTimeoutAsync(() => "A blocking call did not return.");

    private Task AssertRoundTripAsync(Action<IHttpClientBuilder> configure) => RunOnOwnThreadAsync(() =>
    {
        var cache = Application(configure).GetRequiredService<IDistributedCache>();
        cache.Set("round trip", [1]);
        Assert.Equal([1], cache.Get("round trip"));
    });

    private IServiceProvider Application(Action<IHttpClientBuilder> configure) => store.Application(services =>
    {
        services.AddDaprDynamoCache().AddDataProtection().PersistKeysToDaprDynamo();
        configure(services.AddDaprDynamoClient(static _ => { }));
    });

    private sealed class BlockingHandler : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(SendAndWait(request, cancellationToken));

        private HttpResponseMessage SendAndWait(HttpRequestMessage request, CancellationToken cancellationToken) =>
            base.SendAsync(request, cancellationToken).GetAwaiter().GetResult();
    }
}
