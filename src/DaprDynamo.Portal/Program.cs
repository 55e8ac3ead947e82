using System.Runtime;
using DaprDynamo.Portal;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Startup;

// Turn background collections off, because they do not compact the heap and leave a sixth of it unused.
GCSettings.LatencyMode = GCLatencyMode.Batch;

return await HostCommand.RunAsync<PortalOptions>(
    args,
    "The DaprDynamo admin portal.",
    PortalOptions.Section,
    () => HostRunner.RunAsync(() => PortalHost.Build(args, configureServices: AddProcessServices)),
    [.. HostArgument.Http, new(PortalHost.ReadOnlySwitch, "Disables all changes through the portal.", IsSwitch: true)]);

// These services affect the whole process, so a portal that shares its process with nodes does not get them.
static void AddProcessServices(IServiceCollection services) => services.AddHostedService<NativeHeapTrimmer>();
