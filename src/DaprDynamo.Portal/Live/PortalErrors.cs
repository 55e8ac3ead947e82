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
    private readonly Dictionary<(string Source, string Operation, int Status), long> _counts = [];

    /// <summary>The ID that this portal sends with each request to a node. It changes when the portal restarts.</summary>
    internal string PortalId { get; } = Guid.NewGuid().ToString("N");

    /// <summary>Counts one error response.</summary>
    /// <param name="nodeId">The node whose response was relayed; null if the portal produced the error.</param>
    /// <param name="operation">The operation's name, from a fixed set.</param>
    internal void Add(string? nodeId, string operation, int status)
    {
        var kind = (nodeId ?? NodeStep.PortalId, operation, status);
        lock (_lock)
        {
            _counts[kind] = _counts.GetValueOrDefault(kind) + 1;
        }
    }

    /// <summary>Removes and returns the errors of the selected sources.</summary>
    /// <param name="isSelected">Selects a source by its node ID, or by <see cref="NodeStep.PortalId"/>.</param>
    internal ActivityCounters Collect(Func<string, bool> isSelected)
    {
        lock (_lock)
        {
            var kinds = _counts.Keys.Where(kind => isSelected(kind.Source)).ToList();
            var errors = kinds.ConvertAll(kind => (kind.Operation, OperationCounters.OfErrors(kind.Status, _counts[kind])));
            kinds.ForEach(kind => _counts.Remove(kind));
            return errors.Count == 0 ? ActivityCounters.None : new() { Operations = ActivityCounters.SumByOperation(errors) };
        }
    }
}
