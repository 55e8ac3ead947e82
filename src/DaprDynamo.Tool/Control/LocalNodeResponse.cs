using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Tool.Control;

/// <summary>A node of the local cluster, as the control API returns it.</summary>
internal sealed record LocalNodeResponse
{
    public required string Id { get; init; }

    /// <summary>The URL of the node's public API.</summary>
    public required string Address { get; init; }

    /// <summary>One of <see cref="LocalNodeStates"/>.</summary>
    public required string State { get; init; }

    /// <summary>Whether the node is a full member and has no ring change, such as a join or a rebalance, in progress.</summary>
    public bool IsReady { get; init; }

    /// <summary>Whether the node was asked to leave, and that was not cancelled.</summary>
    public bool IsLeaveRequested { get; init; }

    /// <summary>The node's zone (failure domain); null if it is not known yet.</summary>
    public string? Zone { get; init; }

    /// <summary>A sentence that says what the node is waiting for; null if it is not waiting.</summary>
    public string? WaitsFor { get; init; }

    /// <summary>The progress of the node's incoming partition transfer; null if none is running.</summary>
    public TransferResponse? Transfer { get; init; }
}
