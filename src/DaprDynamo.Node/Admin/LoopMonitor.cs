using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Dapr;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Node.Admin;

/// <summary>Samples the background loops of the engine and of the host, so that stuck and failing ones show in the diagnostics.</summary>
internal sealed class LoopMonitor(
    NodeOptions options, RunningNode running, BackgroundLoops hostLoops, HotSpots hotSpots, IServiceProvider services) : BackgroundService
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(10);

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        // Observe these services from here, because they have their own thread or timer, or also run in hosts that have no engine.
        foreach (var service in services.GetServices<IHostedService>().OfType<IPeriodicService>().Append(hotSpots))
        {
            service.OnPassCompleted = hostLoops.Observe(service.LoopName);
        }

        if (options.Transport == TransportKind.Dapr)
        {
            services.GetRequiredService<SidecarReadiness>().OnProbed = hostLoops.Observe("sidecar-probe");
        }

        return base.StartAsync(cancellationToken);
    }

    internal List<LoopDiagnostics> Read() =>
    [
        .. running.Node.Loops.Read().Concat(hostLoops.Read())
            .OrderBy(loop => loop.Name, StringComparer.Ordinal)
            .Select(loop => new LoopDiagnostics(loop.Name, loop.LastPassAt, loop.FailureCount, loop.IsStuck, loop.IsFailing)),
    ];

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        hostLoops.RunAsync(new("loop-monitor", RunAsync), stoppingToken);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            await loop.DelayAsync(SampleInterval, stopping);
            running.Node.Loops.Sample(SampleInterval);
            hostLoops.Sample(SampleInterval);
            loop.CompletePass();
        }
    }
}
