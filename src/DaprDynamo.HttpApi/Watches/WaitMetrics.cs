using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.HttpApi.Watches;

/// <summary>
/// Excludes watch streams and long polls from the server's request duration metric, because they spend most of their time waiting.
/// </summary>
public static class WaitMetrics
{
    /// <summary>Omits a stream or long poll from <c>http.server.request.duration</c>: its duration is not a latency.</summary>
    public static void OmitFromRequestDuration(this HttpContext context)
    {
        if (context.Features.Get<IHttpMetricsTagsFeature>() is { } metrics)
        {
            metrics.MetricsDisabled = true;
        }
    }
}
