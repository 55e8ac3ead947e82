using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace DaprDynamo.Client.Settings;

/// <summary>Is degraded while any of the application's settings may be stale. It does no I/O.</summary>
internal sealed class SettingsHealthCheck(IEnumerable<SettingsSource> sources) : IHealthCheck
{
    private const string Name = "DaprDynamo.Configuration";

    internal static void Add(IServiceCollection services, SettingsSource source)
    {
        if (!services.IsRegistered<SettingsSource>(key: null))
        {
            services.AddHealthChecks().Add(new HealthCheckRegistration(
                Name,
                static provider => new SettingsHealthCheck(provider.GetServices<SettingsSource>()),
                HealthStatus.Degraded,
                tags: null));
        }

        services.AddSingleton(source);
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var problems = string.Join(' ', sources.Select(static source => source.Problem).OfType<string>());
        return Task.FromResult(problems.Length == 0 ? HealthCheckResult.Healthy() : new(context.Registration.FailureStatus, problems));
    }
}
