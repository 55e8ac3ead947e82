using System.Collections.Immutable;

namespace DaprDynamo.Cluster.Messages;

/// <summary>A node's own assessment of its health, reported in every heartbeat response.</summary>
/// <param name="Disk">The state of its disk.</param>
/// <param name="IsReady">Whether its readiness probe succeeds.</param>
/// <param name="IsCatchingUp">Whether it has yet to receive the writes that it missed before it started.</param>
/// <param name="IsRefilling">Whether it lost its data and has not copied all of its partitions again.</param>
/// <param name="HasHintsForSender">Whether it stores hints for the node that sent the heartbeat.</param>
public sealed record NodeHealth(DiskState Disk, bool IsReady, bool IsCatchingUp, bool IsRefilling, bool HasHintsForSender)
{
    /// <summary>The health that is assumed for a response without a report.</summary>
    internal static readonly NodeHealth NotReady =
        new(DiskState.Healthy, IsReady: false, IsCatchingUp: false, IsRefilling: false, HasHintsForSender: false);

    /// <summary>The members that do not respond to the node. They let a third node find a broken link between two others.</summary>
    public ImmutableArray<string> SuspectIds { get; init; } = [];

    /// <summary>What the node's join or other ring change is waiting for; null if it is not waiting.</summary>
    public string? RingChangeWaitReason { get; init; }

    /// <summary>Whether the node was asked to leave. Its member record shows that only once the leave has started.</summary>
    public bool IsLeaveRequested { get; init; }

    /// <summary>Whether the disk is so slow that other replicas should propose for the node's keys.</summary>
    public bool IsDiskSlow { get; init; }

    /// <summary>Whether the node loses large messages or cannot reach a member that others can, so that it should not propose.</summary>
    public bool HasBrokenLink { get; init; }

    /// <summary>Whether the disk is stalled or failing, so that other replicas should coordinate the node's keys.</summary>
    public bool IsDiskFaulty => Disk is DiskState.Stalled or DiskState.Failing;
}

/// <summary>The state of a node's disk. The numbers are sent between nodes and must not change.</summary>
public enum DiskState
{
    /// <summary>Reads and writes succeed.</summary>
    Healthy = 0,

    /// <summary>There is no space for more values. Reads succeed.</summary>
    Full = 1,

    /// <summary>Reads or writes are waiting, and none has completed for several seconds.</summary>
    Stalled = 2,

    /// <summary>Reads or writes return errors.</summary>
    Failing = 3,
}
