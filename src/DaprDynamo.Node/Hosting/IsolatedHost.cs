using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace DaprDynamo.Node.Hosting;

/// <summary>Creates a web host that neither reads the configuration of the process that it runs in, nor shows in its telemetry.</summary>
internal static class IsolatedHost
{
    // The host's telemetry sources get this name. Listeners are process-wide and select their sources by name, so with the usual names the
    // application would record the node's requests as its own.
    private const string Name = "IsolatedNode";

    internal static WebApplicationBuilder CreateBuilder()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions
        {
            ApplicationName = typeof(IsolatedHost).Assembly.GetName().Name,
            ContentRootPath = AppContext.BaseDirectory,
            EnvironmentName = Environments.Production,
        });
        builder.WebHost.UseKestrelCore()
            .ConfigureKestrel(static (host, kestrel) => kestrel.Configure(host.Configuration.GetSection("Kestrel")));
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton(static _ => new ActivitySource(Name));
        builder.Services.AddSingleton(static _ => new DiagnosticListener(Name));
        builder.Services.AddSingleton<IMeterFactory, RenamingMeterFactory>();
        return builder;
    }

    private sealed class RenamingMeterFactory : IMeterFactory
    {
        private readonly ConcurrentQueue<Meter> _meters = new();

        public Meter Create(MeterOptions options)
        {
            var meter = new Meter($"{Name}.{options.Name}", options.Version, options.Tags, scope: this);
            _meters.Enqueue(meter);
            return meter;
        }

        public void Dispose() => Array.ForEach([.. _meters], static meter => meter.Dispose());
    }
}
