using DaprDynamo.Portal;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Startup;

return await HostCommand.RunAsync<PortalOptions>(
    args,
    "The DaprDynamo admin portal.",
    PortalOptions.Section,
    () => HostRunner.RunAsync(() => PortalHost.Build(args)),
    (PortalHost.ReadOnlySwitch, "Disables all changes through the portal."));
