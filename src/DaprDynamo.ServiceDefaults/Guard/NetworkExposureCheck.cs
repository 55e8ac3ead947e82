using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace DaprDynamo.ServiceDefaults.Guard;

/// <summary>Runs a host's security check before the server starts, if the host would listen on a non-loopback address.</summary>
public static class NetworkExposureCheck
{
    /// <summary>Adds the check, and the <see cref="ListenAddresses"/>.</summary>
    /// <param name="validate">
    /// Receives the first non-loopback address, and throws <see cref="StartupFailureException"/> to prevent the start.
    /// </param>
    public static IServiceCollection AddNetworkExposureCheck(this IServiceCollection services, Action<IServiceProvider, string> validate)
    {
        services.TryAddSingleton<ListenAddresses>();
        return services.AddHostedService(provider => new Check(provider, validate));
    }

    private sealed class Check(IServiceProvider provider, Action<IServiceProvider, string> validate) : HostedLifecycleService
    {
        public override Task StartingAsync(CancellationToken cancellationToken)
        {
            if (provider.GetRequiredService<ListenAddresses>().FirstNonLoopback is { } open)
            {
                validate(provider, open);
            }

            return Task.CompletedTask;
        }
    }
}
