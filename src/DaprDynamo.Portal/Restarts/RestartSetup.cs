using DaprDynamo.Portal.Polling;

namespace DaprDynamo.Portal.Restarts;

/// <summary>Registers the services of the guided rolling restart.</summary>
internal static class RestartSetup
{
    internal static IServiceCollection AddRollingRestart(this IServiceCollection services) => services
        .AddSingleton<RestartGuide>()
        .AddSingleton<RestartProbe>()
        .AddPollSource<RestartDriver>();
}
