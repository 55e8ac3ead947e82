using DaprDynamo.ServiceDefaults.Options;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.HostFiltering;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>Adds the <see cref="CrossOriginGuard"/> of a host.</summary>
public static class CrossOriginGuardExtensions
{
    /// <summary>Registers the guard. The host must call it, before routing, for requests that no token protects.</summary>
    /// <param name="ownNames">Returns the host's own names, which are allowed in the Host header.</param>
    public static IServiceCollection AddCrossOriginGuard(
        this IServiceCollection services, Func<IServiceProvider, IEnumerable<string>>? ownNames = null)
    {
        // Disable ASP.NET Core's host filtering, which also reads the AllowedHosts setting. That filter would reject the host's own names,
        // health probes and requests with a token, and its response gives no reason.
        services.Configure<HostFilteringOptions>(static filter => filter.AllowedHosts = ["*"]);
        services.AddCors();
        services.TryAddSingleton<ListenAddresses>();
        return services.AddSingleton(provider => new CrossOriginGuard(
            provider.GetRequiredService<IConfiguration>(),
            isOnNetwork: provider.GetRequiredService<ListenAddresses>().FirstNonLoopback is not null,
            ownNames?.Invoke(provider) ?? []));
    }

    /// <summary>Enables CORS for the origins in the <c>AllowedOrigins</c> setting. Does nothing if the setting is empty.</summary>
    public static void UseAllowedOrigins(this WebApplication app)
    {
        if (CrossOriginGuard.ReadAllowedOrigins(app.Configuration) is { Length: > 0 } origins)
        {
            app.UseCors(policy => policy.WithOrigins(origins).AllowAnyMethod().AllowAnyHeader().WithExposedHeaders("*"));
        }
    }
}
