using DaprDynamo.Node;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Startup;

return await HostCommand.RunAsync<NodeOptions>(
    args,
    "Runs a DaprDynamo storage node.",
    NodeOptions.Section,
    () => HostRunner.RunAsync(() => NodeHost.Build(args), NodeStartupFailure.Recognize),
    HostArgument.Http);
