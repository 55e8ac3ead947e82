using Microsoft.Extensions.Logging;

namespace DaprDynamo.Client.Diagnostics;

/// <summary>
/// Logs the client's warnings. Their causes tend to persist, so each kind of warning is logged at most once in five minutes.
/// Thread-safe.
/// </summary>
internal sealed partial class ClientLog(ILogger logger, TimeProvider time)
{
    private static readonly TimeSpan MinLogInterval = TimeSpan.FromMinutes(5);

    private readonly LogRateLimiter<string> _limiter = new(MinLogInterval, time);

    internal void WarnDiscoveryRejected(NodeAddress node, int status, string reason) =>
        LogRateLimited(nameof(WarnDiscoveryRejected), () => LogDiscoveryRefused(logger, node.Name, status, reason));

    internal void WarnRetryingWatch(DaprDynamoException failure) =>
        LogRateLimited(nameof(WarnRetryingWatch), () => LogWatchRetries(logger, failure.Message));

    internal void WarnKeyRingReadFellBackToEventual(DaprDynamoException failure) =>
        LogRateLimited(nameof(WarnKeyRingReadFellBackToEventual), () => LogKeyRingFellBack(logger, failure.Message));

    internal void WarnNodeOfOtherCluster(NodeAddress node) =>
        LogRateLimited(nameof(WarnNodeOfOtherCluster), () => LogForeignNode(logger, node.Uri));

    internal void WarnClusterIdChanged(string? previous, string? current) =>
        LogRateLimited(nameof(WarnClusterIdChanged), () => LogClusterReplaced(logger, previous, current));

    private void LogRateLimited(string warning, Action log)
    {
        var omitted = _limiter.Admit(warning);
        if (omitted is not null)
        {
            log();
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "GET /nodes at {Node} was rejected with status {Status}, so the client cannot discover other nodes for failover. "
        + "Check the token, and make sure that any proxy or Dapr access control policy allows /nodes. {Reason}")]
    private static partial void LogDiscoveryRefused(ILogger logger, string node, int status, string reason);

    [LoggerMessage(3, LogLevel.Warning, "Waiting for changes failed and is being retried: {Reason}")]
    private static partial void LogWatchRetries(ILogger logger, string reason);

    [LoggerMessage(4, LogLevel.Warning,
        "Data-protection keys could not be read from a majority of the replicas, so the newest key may be missing: {Reason}")]
    private static partial void LogKeyRingFellBack(ILogger logger, string reason);

    [LoggerMessage(5, LogLevel.Warning,
        "The node at {Address} belongs to another cluster, and is not used. If a dead member had this address, remove that member.")]
    private static partial void LogForeignNode(ILogger logger, Uri address);

    [LoggerMessage(6, LogLevel.Warning,
        "Cluster {PreviousClusterId} no longer responds. A configured address leads to cluster {ClusterId}, which is now used.")]
    private static partial void LogClusterReplaced(ILogger logger, string? previousClusterId, string? clusterId);
}
