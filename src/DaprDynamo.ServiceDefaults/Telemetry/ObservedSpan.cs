using System.Diagnostics;

namespace DaprDynamo.ServiceDefaults.Telemetry;

/// <summary>
/// Finds the span whose tags a listener will read. Without a listener, ASP.NET Core still starts an activity for each request, to give the
/// log a trace ID, and that activity claims to need all data.
/// </summary>
public static class ObservedSpan
{
    /// <summary>The current span; null if tags would be wasted on it.</summary>
    public static Activity? Current => Activity.Current is { IsAllDataRequested: true } span && span.Source.HasListeners() ? span : null;
}
