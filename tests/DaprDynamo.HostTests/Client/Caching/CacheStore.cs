using System.Collections.Concurrent;
using DaprDynamo.Client;
using DaprDynamo.Client.Caching;
using DaprDynamo.Node.Hosting;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Client.Caching;

/// <summary>A single-node cluster whose clock can be advanced, and a factory for applications that use it.</summary>
public sealed class CacheStore : IAsyncLifetime
{
    private readonly AdjustableClock _clock = new();
    private readonly ConcurrentBag<ServiceProvider> _applications = [];
    private TestNode? _node;

    /// <summary>The time in the store and in the applications.</summary>
    internal DateTimeOffset Now => _clock.GetUtcNow();

    internal Uri Address => _node!.Address;

    /// <summary>Every request that an application has sent, apart from its request for the time, such as <c>GET /v1/a</c>.</summary>
    internal ConcurrentQueue<string> Sent { get; } = new();

    /// <summary>Builds the services of an application that has a client and the given additional services.</summary>
    internal IServiceProvider Application(Action<IServiceCollection> add)
    {
        var services = new ServiceCollection();
        services.AddLogging().AddLongConnectTimeout();
        services.AddSingleton<TimeProvider>(_clock);
        services.AddDaprDynamoClient(options => (options.BaseAddress, options.TimeoutMs) = (_node!.Address, LongTimeouts.ClientTimeoutMs))
            .AddHttpMessageHandler(() => new Recorder(Sent));
        add(services);
        var application = services.BuildServiceProvider();
        _applications.Add(application);
        return application;
    }

    /// <summary>Creates a new application that uses this cluster, and returns its distributed cache.</summary>
    internal IDistributedCache Cache(Action<DaprDynamoCacheOptions>? configure = null) =>
        Application(services => services.AddDaprDynamoCache(configure)).GetRequiredService<IDistributedCache>();

    /// <summary>Returns a new client of the same store.</summary>
    internal DaprDynamoClient Client() => Application(static _ => { }).GetRequiredService<DaprDynamoClient>();

    /// <summary>Advances the clock, and waits until the node's cluster time has caught up.</summary>
    internal async Task AdvanceAsync(TimeSpan time)
    {
        _clock.Lead += time;
        var node = _node!.Host.Services.GetRequiredService<RunningNode>().Node;
        await Poll.UntilAsync(
            () => node.ClusterTimeMs >= Now.ToUnixTimeMilliseconds() - 1000,
            () => $"The node's cluster time has not advanced. It is {node.ClusterTimeMs} at {Now.ToUnixTimeMilliseconds()}.");
    }

    public async ValueTask InitializeAsync() => _node = await TestNode.StartAsync(
        new Dictionary<string, string?> { ["Dynamo:HeartbeatIntervalMs"] = "100" },
        services => services.AddSingleton<TimeProvider>(_clock));

    public async ValueTask DisposeAsync()
    {
        foreach (var application in _applications)
        {
            await application.DisposeAsync();
        }

        await _node!.DisposeAsync();
    }

    /// <summary>A clock whose wall time can be advanced. Its timers still run in real time.</summary>
    private sealed class AdjustableClock : TimeProvider
    {
        private long _leadTicks;

        internal TimeSpan Lead
        {
            get => TimeSpan.FromTicks(Volatile.Read(ref _leadTicks));
            set => Volatile.Write(ref _leadTicks, value.Ticks);
        }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Lead;
    }

    private sealed class Recorder(ConcurrentQueue<string> sent) : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (!ClusterTimeProbe.Matches(request))
            {
                sent.Enqueue($"{request.Method} {request.RequestUri!.AbsolutePath}");
            }

            return base.SendAsync(request, cancellationToken);
        }
    }
}
