using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Restores the error counts that one node has evicted. A node retains the counts of a limited number of portals. When it evicts one, its
/// totals fall, which would cancel out the new errors of that poll. Not thread-safe.
/// </summary>
/// <param name="ownPortalId">This portal's ID. Its counts are not restored, because the portal counts those errors itself.</param>
internal sealed class EvictedErrorCounts(string ownPortalId)
{
    private const string EvictedPortalsId = "(evicted)";

    private readonly Dictionary<(string Operation, int Status), long> _evicted = [];
    private RequestStatsResponse? _previous;

    /// <summary>Returns the node's next statistics, with the counts that have disappeared from its earlier ones.</summary>
    internal StatsResponse Restore(StatsResponse stats)
    {
        var previous = _previous;
        _previous = stats.Requests;
        if (stats.Requests is not { } current || previous?.Session != current.Session)
        {
            _evicted.Clear();
            return stats;
        }

        var currentCounts = current.Errors.ToLookup(KeyOf, static error => error.Count);
        foreach (var earlier in previous.Errors.Where(error => error.Portal is not null && error.Portal != ownPortalId))
        {
            // A count that is lower, but not missing, has started again from zero after its eviction.
            if (currentCounts[KeyOf(earlier)].Sum() < earlier.Count)
            {
                var kind = (earlier.Operation, earlier.Status);
                _evicted[kind] = _evicted.GetValueOrDefault(kind) + earlier.Count;
            }
        }

        var restored = _evicted
            .Select(count => new ErrorCountResponse(count.Key.Operation, count.Key.Status, count.Value, EvictedPortalsId));
        return stats with { Requests = current with { Errors = [.. current.Errors, .. restored] } };
    }

    private static (string? Portal, string Operation, int Status) KeyOf(ErrorCountResponse error) =>
        (error.Portal, error.Operation, error.Status);
}
