using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Dapr;
using DaprDynamo.Disk;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Transport.Discovery;

namespace DaprDynamo.Node.Hosting;

/// <summary>Connects <see cref="SidecarRegistration"/> to the node's settings, sidecar and data directory.</summary>
internal static class SidecarRegistrationSetup
{
    private const string FileName = "consul-service.json";

    internal static void AddSidecarRegistration(this IServiceCollection services) => services.AddSingleton(CreateRegistration);

    /// <returns>Null if the sidecar is registered, or the node does not use both Dapr and Consul.</returns>
    internal static RegistrationFault? FindRegistrationFault(this IServiceProvider provider) =>
        provider.GetRequiredService<NodeOptions>() is { Transport: TransportKind.Dapr, Discovery: DiscoveryKind.Consul }
            ? provider.GetRequiredService<SidecarRegistration>().Fault
            : null;

    private static SidecarRegistration CreateRegistration(IServiceProvider provider)
    {
        var readiness = provider.GetRequiredService<SidecarReadiness>();
        return new(
            provider.GetRequiredService<ConsulAgent>(),
            CreateService(provider),
            () => readiness.OutageReason is null && !IsDuplicate(),
            provider.GetRequiredService<BackgroundLoops>(),
            provider.GetRequiredService<ILogger<SidecarRegistration>>());

        bool IsDuplicate() => provider.GetRequiredService<RunningNode>() is { IsRunning: true, Node.HasYielded: true };
    }

    private static SidecarService CreateService(IServiceProvider provider)
    {
        var options = provider.GetRequiredService<NodeOptions>();
        var sidecar = provider.GetRequiredService<DaprSettings>();
        var path = options.Storage == StorageKind.Memory ? null : Path.Combine(options.EffectiveDataDirectory, FileName);
        var logger = provider.GetRequiredService<ILogger<SidecarService>>();
        return new(options.NodeId, sidecar.HttpEndpoint, SidecarService.CanConnectAsync, logger)
        {
            ConfiguredPort = options.SidecarInternalPort ?? 0,
            ConfiguredAddress = provider.GetRequiredService<IConfiguration>()["DAPR_HOST_IP"] is { Length: > 0 } host ? host : null,
            ReadFile = () => path is not null && FileProbe.Exists(path) ? File.ReadAllBytes(path) : null,
            WriteFile = path is null ? null : json => AtomicFile.Write(path, path + ".tmp", json),
        };
    }
}
