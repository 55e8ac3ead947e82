using System.Diagnostics;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Node.Telemetry;

/// <summary>Logs prefix deletes and admin actions. Messages include the trace ID, which the console would otherwise omit.</summary>
internal sealed class AuditEvents(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("DaprDynamo.Audit");

    private static string? TraceId => Activity.Current?.TraceId.ToHexString();

    /// <summary>A delete without bounds keeps its own template, on which users' queries depend.</summary>
    internal void PrefixDeleted(ScanRange range, long count, string outcome, string caller)
    {
        var prefix = range.Prefix?.ToString() ?? "";
        if (range.IsPlainPrefix)
        {
            _logger.LogInformation(
                "{Action} '{Prefix}': {Outcome}, {Count} keys deleted (trace {TraceId}), requested by {Client}",
                "deletePrefix", prefix, outcome, count, TraceId, caller);
            return;
        }

        _logger.LogInformation(
            "{Action} '{Prefix}' (start '{Start}', end '{End}'): {Outcome}, {Count} keys deleted (trace {TraceId}), requested by {Client}",
            "deletePrefix", prefix, range.Start?.ToString() ?? "", range.End?.ToString() ?? "", outcome, count, TraceId, caller);
    }

    internal void AdminAction(string action, string member, bool isForced, string? client, int status) => _logger.LogInformation(
        "{Action} of {Member} (force: {IsForced}) requested by {Client}: status {StatusCode} (trace {TraceId})",
        action, member, isForced, client, status, TraceId);
}
