using System.Diagnostics;

namespace DaprDynamo.Node.Telemetry;

/// <summary>Logs prefix deletes and admin actions. Messages include the trace ID, which the console would otherwise omit.</summary>
internal sealed class AuditEvents(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("DaprDynamo.Audit");

    private static string? TraceId => Activity.Current?.TraceId.ToHexString();

    internal void PrefixDeleted(string prefix, long count, string outcome, string caller) => _logger.LogInformation(
        "{Action} '{Prefix}': {Outcome}, {Count} keys deleted (trace {TraceId}), requested by {Client}",
        "deletePrefix", prefix, outcome, count, TraceId, caller);

    internal void AdminAction(string action, string member, bool isForced, string? client, int status) => _logger.LogInformation(
        "{Action} of {Member} (force: {IsForced}) requested by {Client}: status {StatusCode} (trace {TraceId})",
        action, member, isForced, client, status, TraceId);
}
