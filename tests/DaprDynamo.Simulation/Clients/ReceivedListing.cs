using DaprDynamo.Core.Ring;

namespace DaprDynamo.Simulation.Clients;

/// <summary>A listing, as its client received it page by page.</summary>
/// <param name="BeganAt">The time at which the first page was requested.</param>
/// <param name="Range">The requested keys and order.</param>
internal sealed record ReceivedListing(TimeSpan BeganAt, ScanRange Range = default)
{
    /// <summary>Null for all keys.</summary>
    internal NumberFilter? Filter { get; init; }

    /// <summary>Whether the listing must reflect every completed linearizable write, whatever the quorums are.</summary>
    internal bool IsStrong { get; init; }

    /// <summary>The time at which the last page arrived.</summary>
    internal TimeSpan EndedAt { get; set; }

    /// <summary>The keys in the order in which they were returned.</summary>
    internal List<Key> Keys { get; } = [];

    /// <summary>A description of each page of the listing (the node that served it, and its last key), for violation messages.</summary>
    internal List<string> Pages { get; } = [];
}
