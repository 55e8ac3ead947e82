using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace DaprDynamo.ServiceDefaults.Health;

/// <summary>The small JSON body of a health answer.</summary>
internal static class HealthBody
{
    private const string Hidden = "Send a token to see the details.";

    public static Task WriteAsync(HttpContext context, HealthReport report, bool withDetails) => context.Response.WriteAsJsonAsync(new
    {
        Status = context.Request.Path == HealthExtensions.LivePath ? "live" : report.Status == HealthStatus.Unhealthy ? "not ready" : "ready",
        Checks = report.Entries.ToDictionary(
            entry => entry.Key,
            entry => new { Status = NameOf(entry.Value.Status), Description = withDetails ? DescriptionOf(entry.Value) : Hidden }),
    });

    /// <summary>An exception's message may hold what is not for everyone who can reach a probe: only its kind is told.</summary>
    private static string DescriptionOf(HealthReportEntry entry) => entry switch
    {
        { Exception: OperationCanceledException } => "The check timed out.",
        { Exception: { } thrown } when entry.Description is null || entry.Description == thrown.Message => $"The check failed with {thrown.GetType().Name}.",
        _ => entry.Description ?? "",
    };

    private static string NameOf(HealthStatus status) => status switch
    {
        HealthStatus.Healthy => "healthy",
        HealthStatus.Degraded => "degraded",
        _ => "unhealthy",
    };
}
