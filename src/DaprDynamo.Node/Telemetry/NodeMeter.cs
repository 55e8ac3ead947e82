using System.Diagnostics.Metrics;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Node.Telemetry;

/// <summary>Tags a meter with the node's ID, because several nodes may run in one process and be scraped together.</summary>
internal static class NodeMeter
{
    internal static MeterOptions Options(string name, ServiceIdentity identity) =>
        new(name) { Version = identity.Version, Tags = [new("service.instance.id", identity.InstanceId)] };

    internal static Meter Create(IServiceProvider services, string name) =>
        services.GetRequiredService<IMeterFactory>().Create(Options(name, services.GetRequiredService<ServiceIdentity>()));
}
