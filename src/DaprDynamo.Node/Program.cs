using DaprDynamo.Node;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Guard;
using DaprDynamo.ServiceDefaults.Startup;

return await HostCommand.RunAsync<NodeOptions>(
    args,
    "Runs a DaprDynamo storage node.",
    NodeOptions.Section,
    () => HostRunner.RunAsync(() => NodeHost.Build(args, configureServices: AddProcessServices), NodeStartupFailure.Recognize),
    HostArgument.Http);

// These services affect the whole process, so a node that shares its process with others does not get them.
static void AddProcessServices(IServiceCollection services) =>
    services.AddSingleton(MemoryPlan.ForHeapLimit(ProcessLimits.MemorySizeBytes)).AddHostedService<NativeHeapTrimmer>();
