namespace DaprDynamo.Portal.Live;

/// <summary>
/// The failed and rejected responses that this portal has given to its clients and pages, until <see cref="ActivityLog"/> collects them.
/// <para>
/// Only the portal knows which errors its clients got: it hides some errors of nodes by failing over, and a frozen node may respond after
/// the portal has timed out. So the portal counts these errors itself, and ignores those that nodes report under its
/// <see cref="PortalId"/>.
/// </para>
/// Thread-safe.
/// </summary>
internal sealed class PortalErrors
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Dictionary<(string Operation, int Status), long>> _countsBySource = new(StringComparer.Ordinal);

    /// <summary>The ID that this portal sends with each request to a node. It changes when the portal restarts.</summary>
    internal string PortalId { get; } = Guid.NewGuid().ToString("N");

    /// <summary>Counts one error response.</summary>
    /// <param name="nodeId">The node whose response was relayed; null if the portal produced the error.</param>
    /// <param name="operation">The operation's name, from a fixed set.</param>
    internal void Add(string? nodeId, string operation, int status)
    {
        var source = nodeId ?? NodeStep.PortalId;
        lock (_lock)
        {
            if (!_countsBySource.TryGetValue(source, out var counts))
            {
                counts = [];
                _countsBySource[source] = counts;
            }

            counts[(operation, status)] = counts.GetValueOrDefault((operation, status)) + 1;
        }
    }

    /// <summary>Removes and returns the errors of the selected sources.</summary>
    /// <param name="isSelected">Selects a source by its node ID, or by <see cref="NodeStep.PortalId"/>.</param>
    internal ActivityCounters Collect(Func<string, bool> isSelected)
    {
        lock (_lock)
        {
            var sources = _countsBySource.Keys.Where(isSelected).ToList();
            var errors = sources.SelectMany(source => _countsBySource[source])
                .Select(static error => (error.Key.Operation, OperationCounters.OfErrors(error.Key.Status, error.Value))).ToList();
            sources.ForEach(source => _countsBySource.Remove(source));
            return errors.Count == 0 ? ActivityCounters.None : new() { Operations = ActivityCounters.SumByOperation(errors) };
        }
    }
}
