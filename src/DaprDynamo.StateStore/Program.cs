using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.StateStore;
using DaprDynamo.StateStore.Configuration;

return await HostCommand.RunWithoutHttpAsync<StateStoreOptions>(
    args,
    "Runs the Dapr state store component 'state.daprdynamo'.",
    StateStoreOptions.Section,
    () => HostRunner.RunAsync(() => StateStoreHost.Build(args)));
