using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Health;

/// <summary>Adds and maps the liveness and readiness endpoints.</summary>
public static class HealthExtensions
{
    /// <summary>Health checks with this tag decide readiness.</summary>
    public const string ReadyTag = "ready";

    /// <summary>The name of the readiness probe's optional query parameter, and of the check that it adds.</summary>
    public const string Majority = "majority";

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
        var services = endpoints.ServiceProvider;
        var hasMajorityCheck =
            services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations.Any(check => check.Name == Majority);
        var ready = CreateProbe(static check => check.Tags.Contains(ReadyTag));
        var readyWithMajority = CreateProbe(static check => check.Tags.Contains(ReadyTag) || check.Name == Majority);
        Map(LivePath, CreateProbe(static _ => false));
        Map(ReadyPath, context => WantsMajority(context.Request) switch
        {
            null => HealthBody.RejectAsync(context, Majority, $"'{Majority}' must be true or false."),
            false => ready(context),
            true when hasMajorityCheck => readyWithMajority(context),
            true => HealthBody.RejectAsync(context, Majority, $"Only storage nodes take '{Majority}'. Omit it here."),
        });

        void Map(string path, RequestDelegate probe) => endpoints.Map(path, probe)
            .WithDisplayName("Health checks")
            .AllowAnonymous()
            .DisableHttpMetrics()
            // Skip the remaining middleware, so that load shedding and authentication do not apply to probes.
            .ShortCircuit();

        RequestDelegate CreateProbe(Func<HealthCheckRegistration, bool> predicate)
        {
            var options = new HealthCheckOptions { Predicate = predicate, ResponseWriter = WriteAsync, AllowCachingResponses = false };
            var checks = services.GetRequiredService<HealthCheckService>();
            return new HealthCheckMiddleware(static _ => Task.CompletedTask, new OptionsWrapper<HealthCheckOptions>(options), checks)
                .InvokeAsync;
        }

        async Task WriteAsync(HttpContext context, HealthReport report)
        {
            var withDetails = mayReadDetails is null || await mayReadDetails(context).ConfigureAwait(false);
            await HealthBody.WriteAsync(context, report, withDetails).ConfigureAwait(false);
        }
    }

    /// <returns>Null if the parameter is invalid.</returns>
    private static bool? WantsMajority(HttpRequest request)
    {
        if (!request.Query.TryGetValue(Majority, out var text))
        {
            return false;
        }

        return bool.TryParse(text.ToString(), out var isWanted) ? isWanted : null;
    }
}
