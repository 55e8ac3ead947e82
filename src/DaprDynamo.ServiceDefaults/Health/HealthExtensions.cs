using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace DaprDynamo.ServiceDefaults.Health;

/// <summary>Adds and maps the liveness and readiness endpoints.</summary>
public static class HealthExtensions
{
    /// <summary>Health checks with this tag decide readiness.</summary>
    public const string ReadyTag = "ready";

    /// <summary>The path of the liveness probe, which returns 200 whenever the process can respond.</summary>
    public const string LivePath = Root + "/live";

    /// <summary>The path of the readiness probe, which returns 200 if every readiness check passes, and 503 otherwise.</summary>
    public const string ReadyPath = Root + "/ready";

    /// <summary>The path prefix of both probes.</summary>
    public const string Root = "/healthz";

    /// <summary>The default timeout of a health check. It ensures that a probe gets a response even if a check hangs.</summary>
    private static readonly TimeSpan DefaultCheckTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Adds health checks with a default timeout of five seconds. Checks tagged <see cref="ReadyTag"/> decide readiness.</summary>
    public static IHealthChecksBuilder AddReadinessChecks(this IServiceCollection services)
    {
        services.PostConfigure<HealthCheckServiceOptions>(options =>
        {
            foreach (var registration in options.Registrations.Where(check => check.Timeout == Timeout.InfiniteTimeSpan))
            {
                registration.Timeout = DefaultCheckTimeout;
            }
        });
        return services.AddHealthChecks();
    }

    /// <summary>Maps <see cref="LivePath"/> and <see cref="ReadyPath"/>, open to anyone and never cached.</summary>
    /// <param name="endpoints">The host.</param>
    /// <param name="mayReadDetails">
    /// Decides whether a caller may see the checks' descriptions, which can contain peer addresses; null allows every caller.
    /// </param>
    public static void MapHealthEndpoints(this IEndpointRouteBuilder endpoints, Func<HttpContext, Task<bool>>? mayReadDetails = null)
    {
        Map(LivePath, static _ => false);
        Map(ReadyPath, static check => check.Tags.Contains(ReadyTag));

        void Map(string path, Func<HealthCheckRegistration, bool> predicate) => endpoints
            .MapHealthChecks(
                path, new HealthCheckOptions { Predicate = predicate, ResponseWriter = WriteAsync, AllowCachingResponses = false })
            .AllowAnonymous()
            .DisableHttpMetrics()
            // Skip the remaining middleware, so that load shedding and authentication do not apply to probes.
            .ShortCircuit();

        async Task WriteAsync(HttpContext context, HealthReport report)
        {
            var withDetails = mayReadDetails is null || await mayReadDetails(context).ConfigureAwait(false);
            await HealthBody.WriteAsync(context, report, withDetails).ConfigureAwait(false);
        }
    }
}
