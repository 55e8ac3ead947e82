using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.StateStore;
using DaprDynamo.StateStore.Configuration;

return await HostCommand.RunAsync<StateStoreOptions>(
    args,
    "Runs the Dapr state store component 'state.daprdynamo'.",
    StateStoreOptions.Section,
    () => HostRunner.RunAsync(() => StateStoreHost.Build(args, configureServices: AddProcessServices)));

// These services affect the whole process, so a state store that shares its process with nodes does not get them.
static void AddProcessServices(IServiceCollection services) => services.AddHostedService(_ => new NativeHeapTrimmer(TimeProvider.System));
