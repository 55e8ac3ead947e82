namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>Adds up the hints that all nodes hold for one node.</summary>
/// <param name="eventIndex">The position of the backlog's event in the timeline that is being built.</param>
internal sealed class HintBacklog(int eventIndex)
{
    private readonly Dictionary<string, long> _pendingByHolder = new(StringComparer.Ordinal);

    internal int EventIndex => eventIndex;

    internal long Pending => _pendingByHolder.Values.Sum();

    internal long Peak { get; private set; }

    internal void Record(string holderId, long pending)
    {
        _pendingByHolder[holderId] = pending;
        Peak = Math.Max(Peak, Pending);
    }
}
