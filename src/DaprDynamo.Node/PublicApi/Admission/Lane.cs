namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>Requests of different classes take very different times, so none waits for the permits of another class.</summary>
internal enum WorkClass
{
    Small,

    /// <summary>Pages, and the batches and transactions that are not small.</summary>
    Bulk,

    /// <summary>Pages with a filter, which wait for each other's turns.</summary>
    Filter,

    /// <summary>Transactions of several rounds, which may run for much longer than other requests may wait.</summary>
    LargeTransaction,
}

/// <summary>The permits and the queue of one <see cref="WorkClass"/>. Not thread-safe.</summary>
/// <param name="limit">The initial number of permits.</param>
/// <param name="maxQueuedPermits">Bounds the queue; see <see cref="Demand.QueuedPermits"/>.</param>
internal sealed class Lane(int limit, int maxQueuedPermits)
{
    internal Lane(AdaptiveLimit adaptive, int maxQueuedPermits)
        : this(adaptive.Current, maxQueuedPermits) => Adaptive = adaptive;

    /// <summary>Adapts the limit of <see cref="Running"/>; null if it is fixed.</summary>
    internal AdaptiveLimit? Adaptive { get; }

    internal PermitPool Running { get; } = new(limit);

    internal PermitPool Waiting { get; } = new(maxQueuedPermits);

    internal LinkedList<Ticket> Queue { get; } = [];

    /// <summary>Returns the oldest queued request of the client that holds the fewest permits; null if none can start.</summary>
    internal Ticket? FindNextToStart() => Queue.Count == 0
        ? null
        : Queue.Where(ticket => Running.HasRoomFor(ticket.Client)).MinBy(ticket => Running.HeldBy(ticket.Client));
}
