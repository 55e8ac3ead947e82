using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Live;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>What the metrics page shows, as selected in its URL.</summary>
/// <param name="Range">The time range.</param>
/// <param name="NodeId">A node's ID, or <see cref="NodeStep.PortalId"/>; null for the whole cluster.</param>
/// <param name="Operation">The operation to which requests are restricted; null for all.</param>
public sealed record MetricsQuery(MetricsRange Range, string? NodeId = null, string? Operation = null)
{
    /// <summary>Returns the name under which pages show a node or the portal.</summary>
    public static string LabelOfSource(string sourceId) => sourceId == NodeStep.PortalId ? "Portal" : sourceId;

    /// <summary>Returns the URL of the traces of the selected node and operation.</summary>
    public string GetTracesHref() =>
        QueryHelpers.AddQueryString("traces", new Dictionary<string, string?> { ["source"] = NodeId, ["operation"] = Operation });

    /// <summary>Returns the URL of the failed and rejected requests of the selected node and operation in a time range.</summary>
    public string GetErrorTracesHref(CountedErrors errors, DateTimeOffset from, DateTimeOffset to) => QueryHelpers.AddQueryString(
        GetTracesHref(),
        new Dictionary<string, string?>
        {
            ["failures"] = "1",
            ["counted"] = errors.ToString().ToLowerInvariant(),
            ["from"] = MetricsRange.FormatForUrl(from),
            ["to"] = MetricsRange.FormatForUrl(to),
        });
}
