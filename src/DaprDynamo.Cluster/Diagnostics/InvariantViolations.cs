using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Diagnostics;

/// <summary>The violations of a node's internal invariants since it started.</summary>
/// <param name="Count">Their number.</param>
/// <param name="Latest">The sentence that describes the latest one.</param>
/// <param name="LatestAt">When the latest one was found.</param>
public sealed record ViolationSummary(long Count, string Latest, DateTimeOffset LatestAt);

/// <summary>
/// Counts and logs violations of the engine's invariants for the list of problems. A violation is a bug, so unlike an alert in
/// <see cref="AlertLog"/>, it is never resolved. Thread-safe.
/// </summary>
internal sealed class InvariantViolations(TimeProvider time, ILogger logger)
{
    /// <summary>Clients retry the operation that a violation fails, which must not flood the log.</summary>
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private volatile ViolationSummary? _summary;
    private long? _loggedAt;

    /// <summary>The violations so far; null if there were none.</summary>
    internal ViolationSummary? Summary => _summary;

    /// <param name="violation">A sentence that names the invariant. It must contain no key or value, because all operators see it.</param>
    internal void Report(string violation)
    {
        long count;
        lock (_lock)
        {
            count = (_summary?.Count ?? 0) + 1;
            _summary = new(count, violation, time.GetUtcNow());
            if (_loggedAt is { } loggedAt && time.GetElapsedTime(loggedAt) < LogInterval)
            {
                return;
            }

            _loggedAt = time.GetTimestamp();
        }

        logger.LogError("An internal invariant was violated ({Count} since the start): {Violation}", count, violation);
    }
}
