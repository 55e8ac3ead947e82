using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace DaprDynamo.ServiceDefaults.Health;

/// <summary>Writes the JSON body of a health check response.</summary>
internal static partial class HealthBody
{
    private const string DetailsHiddenMessage = "Send a token to see the details.";

    // Relaxed escaping keeps descriptions readable. It is safe, because the body is never embedded in HTML.
    private static readonly HealthJson Relaxed =
        new(new(JsonSerializerDefaults.Web) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    public static Task WriteAsync(HttpContext context, HealthReport report, bool withDetails)
    {
        var checks = report.Entries.ToDictionary(
            static entry => entry.Key,
            entry => new Check(NameOf(entry.Value.Status), withDetails ? DescriptionOf(entry.Value) : DetailsHiddenMessage));
        return context.Response.WriteAsJsonAsync(new Body(StatusOf(context.Request, report), checks), Relaxed.Body);
    }

    /// <summary>Responds with 400 in the format of a failed check, because callers of this route parse no other.</summary>
    public static Task RejectAsync(HttpContext context, string parameter, string reason)
    {
        context.Response.StatusCode = StatusCodes.Status400BadRequest;
        context.Response.Headers.CacheControl = "no-store";
        var body = new Body("not ready", new() { [parameter] = new Check(NameOf(HealthStatus.Unhealthy), reason) });
        return context.Response.WriteAsJsonAsync(body, Relaxed.Body);
    }

    private static string StatusOf(HttpRequest request, HealthReport report)
    {
        if (request.Path == HealthExtensions.LivePath)
        {
            return "live";
        }

        return report.Status == HealthStatus.Unhealthy ? "not ready" : "ready";
    }

    /// <summary>Describes a check's result. Reports only an exception's type, because its message may contain sensitive data.</summary>
    private static string DescriptionOf(HealthReportEntry entry) => entry switch
    {
        { Exception: OperationCanceledException } => "The check timed out.",
        { Exception: { } thrown } when entry.Description is null || entry.Description == thrown.Message =>
            $"The check failed with {thrown.GetType().Name}.",
        _ => entry.Description ?? "",
    };

    private static string NameOf(HealthStatus status) => status switch
    {
        HealthStatus.Healthy => "healthy",
        HealthStatus.Degraded => "degraded",
        _ => "unhealthy",
    };

    private sealed record Body(string Status, Dictionary<string, Check> Checks);

    private sealed record Check(string Status, string Description);

    [JsonSerializable(typeof(Body))]
    private sealed partial class HealthJson : JsonSerializerContext;
}
