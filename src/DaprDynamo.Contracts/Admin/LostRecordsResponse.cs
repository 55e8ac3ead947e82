namespace DaprDynamo.Contracts.Admin;

/// <summary>The response to <c>GET /admin/lost-records</c>: a node's corrupt records that no replica could restore.</summary>
public sealed record LostRecordsResponse
{
    /// <summary>The node that responded.</summary>
    public required string NodeId { get; init; }

    /// <summary>How many records the node has lost since its data directory was created. Pass it to acknowledge them.</summary>
    public required long Total { get; init; }

    /// <summary>How many of them no operator has acknowledged.</summary>
    public required long Unacknowledged { get; init; }

    /// <summary>The keys of the latest 100 unacknowledged records, oldest first. The node's log names all of them.</summary>
    public required IReadOnlyList<string> Keys { get; init; }
}
