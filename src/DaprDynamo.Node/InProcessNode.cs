using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Logging;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Startup;
using Serilog.Events;

namespace DaprDynamo.Node;

/// <summary>
/// A node that shares its process with other hosts, as in the local cluster and in tests. It leaves signals to the process's owner.
/// </summary>
public sealed class InProcessNode : IAsyncDisposable
{
    /// <summary>Builds the node's host without starting it. Port and file errors surface only when it starts.</summary>
    public InProcessNode(InProcessNodeOptions options)
    {
        var settings = options.ToConfiguration();
        Host = options.IsIsolated
            ? NodeHost.BuildIsolated(settings, Isolate + options.ConfigureDefaults, ConfigureServices)
            : NodeHost.Build([], settings, options.ConfigureDefaults, ConfigureServices);

        void Isolate(ServiceDefaultsOptions defaults)
        {
            defaults.CollectsTelemetry = false;
            defaults.MinimumLogLevel = options.IsolatedLog is null ? LogEventLevel.Warning : LogEventLevel.Information;
            defaults.LogSink = new LineSink(options.IsolatedLog ?? (static _ => { }));
        }

        void ConfigureServices(IServiceCollection services)
        {
            services.AddSingleton<IHostLifetime, PassiveHostLifetime>();
            options.ConfigureServices?.Invoke(services);
        }
    }

    /// <summary>The node's host.</summary>
    public WebApplication Host { get; }

    /// <summary>The address on which the started node serves clients.</summary>
    public Uri Address => new(Host.Urls.First());

    internal RunningNode Running => Host.Services.GetRequiredService<RunningNode>();

    /// <summary>Builds and starts a node, and returns when it listens. If the start fails, nothing is left running.</summary>
    public static async Task<InProcessNode> StartAsync(InProcessNodeOptions options, CancellationToken cancellationToken = default)
    {
        var node = new InProcessNode(options);
        try
        {
            await HostRunner.StartAsync(node.Host, cancellationToken);
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops the node. Its data directory stays.</summary>
    public async ValueTask DisposeAsync()
    {
        await using (Host)
        {
            await Host.StopAsync(CancellationToken.None);
        }
    }
}
