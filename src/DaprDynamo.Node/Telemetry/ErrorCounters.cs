using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Counts error responses by operation and status, separately for direct clients and for each portal. A portal counts the errors that its
/// own clients get, and ignores the node's counts under its ID, so that no error is counted twice. Thread-safe.
/// </summary>
internal sealed class ErrorCounters
{
    /// <summary>
    /// The number of portals whose counts are retained. A portal has a new ID after each restart, and any client can send an ID.
    /// </summary>
    internal const int MaxPortals = 32;

    private readonly Lock _lock = new();
    private readonly Source _directClients = new(portalId: null);
    private readonly Dictionary<string, Source> _portals = new(StringComparer.Ordinal);
    private long _errorCount;

    /// <summary>Counts one error response.</summary>
    /// <param name="operation">The operation's name, from a fixed set.</param>
    /// <param name="status">The HTTP status.</param>
    /// <param name="portalId">The ID of the portal that forwarded the request; null for a direct client.</param>
    internal void Add(string operation, int status, string? portalId)
    {
        lock (_lock)
        {
            _errorCount++;
            var source = portalId is null ? _directClients : GetOrAddPortal(portalId);
            source.LatestErrorNumber = _errorCount;
            source.Counts[(operation, status)] = source.Counts.GetValueOrDefault((operation, status)) + 1;
        }
    }

    internal IReadOnlyList<ErrorCountResponse> Read()
    {
        lock (_lock)
        {
            return
            [
                .. from source in _portals.Values.Prepend(_directClients)
                   from count in source.Counts
                   select new ErrorCountResponse(count.Key.Operation, count.Key.Status, count.Value, source.PortalId),
            ];
        }
    }

    private Source GetOrAddPortal(string portalId)
    {
        if (_portals.TryGetValue(portalId, out var known))
        {
            return known;
        }

        if (_portals.Count == MaxPortals)
        {
            _portals.Remove(_portals.MinBy(static portal => portal.Value.LatestErrorNumber).Key);
        }

        var added = new Source(portalId);
        _portals[portalId] = added;
        return added;
    }

    private sealed class Source(string? portalId)
    {
        internal string? PortalId => portalId;

        internal long LatestErrorNumber { get; set; }

        internal Dictionary<(string Operation, int Status), long> Counts { get; } = [];
    }
}
